//go:build linux

package fresh_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
)

// buildWithSettableClock returns the program with the files of testdata/wrongclock in its main
// package. Go reads the clock through the vDSO, where libfaketime has no effect, and an overlay of
// package time would recompile every dependency.
func buildWithSettableClock(t *testing.T) string {
	if runtime.GOARCH != "amd64" {
		t.Fatal("testdata/wrongclock supports only amd64")
	}
	here, err := os.Getwd()
	must(t, err)
	main, files := filepath.Join(here, "../../../kamaitachi"), map[string]string{}
	for _, name := range []string{"wrongclock.go", "wrongclock_amd64.s"} {
		files[filepath.Join(main, name)] = filepath.Join(here, "testdata/wrongclock", name)
	}
	text, err := json.Marshal(map[string]any{"Replace": files})
	must(t, err)
	dir := t.TempDir()
	overlay, program := filepath.Join(dir, "overlay.json"), filepath.Join(dir, "kamaitachi")
	must(t, os.WriteFile(overlay, text, 0o600))
	build := raceflag.Build("-trimpath", "-overlay", overlay, "-ldflags", "-w -checklinkname=0", "-o", program, main)
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the program with a settable clock: %v\n%s", err, output)
	}
	return program
}

// withClockOf returns a line of the shell whose program has the clock of a host.
func withClockOf(host, line string) string {
	return "export CLOCK_OFFSET_FILE=clock-" + host + "; " + line
}

// setClock sets how far the clock of a host's processes is ahead. It needs the program of
// buildWithSettableClock.
func (l *layout) setClock(host string, ahead time.Duration) {
	must(l.t, os.WriteFile(filepath.Join(l.dir, "clock-"+host), fmt.Append(nil, int64(ahead.Seconds())), 0o600))
}
