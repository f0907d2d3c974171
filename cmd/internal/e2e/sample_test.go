package e2e_test

import (
	"bufio"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/samplemarker"
)

func TestSampleNodeServesARankingAndLeavesNoFiles(t *testing.T) {
	t.Parallel()
	work, temp := t.TempDir(), t.TempDir()
	p := &process{cmd: exec.Command(kamaitachi(t), "node", "-sample", "-set", "server.port=0", "-set", "server.native_port=0")}
	p.cmd.Dir, p.cmd.Env = work, append(os.Environ(), "TMPDIR="+temp)
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.kill)
	var native, console string
	for lines := bufio.NewScanner(out); console == "" && lines.Scan(); {
		if _, rest, ok := strings.Cut(lines.Text(), " native="); ok {
			native, _, _ = strings.Cut(rest, " ")
		}
		_, console, _ = strings.Cut(lines.Text(), "Console: ")
	}
	page, err := http.Get(console)
	if err != nil {
		t.Fatalf("the console at %q: %v", console, err)
	}
	page.Body.Close()
	if page.StatusCode != http.StatusOK || !strings.HasPrefix(page.Header.Get("Content-Type"), "text/html") {
		t.Errorf("%s: %s, %s", console, page.Status, page.Header.Get("Content-Type"))
	}
	got := must(t, "screen", "-addr", native, "-columns", "revenue = ttm(operating_revenue)", "-sort", "revenue desc", "-limit", "1", "-o", "csv")
	if !strings.Contains(got, "us:WMT") {
		t.Errorf("the largest company by revenue is not Walmart:\n%s", got)
	}
	if status := p.stop(t); status != 0 {
		t.Errorf("exit status %d after Ctrl-C", status)
	}
	for _, dir := range []string{work, temp} {
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("left in %s: %v, %v", dir, left, err)
		}
	}
}

func TestSampleStaysInANamedDirectoryAndNeverJoinsOtherData(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	start(t, dir, "-sample").stop(t)
	status, _, stderr := run(t, "node", "-sample", "-db", dir, "-set", "server.port=0", "-set", "server.native_port=0")
	if status == 0 || !strings.Contains(stderr, "is not empty") {
		t.Errorf("-sample on a directory with data: status %d, %s", status, stderr)
	}
	got := must(t, "query", "recent", "-addr", start(t, dir).addrs["native"], "-subjects", "us:AAPL", "-ids", "operating_revenue")
	if !strings.Contains(got, "2016-12-31") {
		t.Errorf("the sample is gone after a restart:\n%s", got)
	}
}

func TestAnInterruptedSampleIsCompleted(t *testing.T) {
	t.Parallel()
	content := func(dir string, flags ...string) string {
		p := start(t, dir, flags...)
		defer p.stop(t)
		if _, err := os.Stat(filepath.Join(dir, samplemarker.Name)); err == nil {
			t.Error("the marker remains after the load")
		}
		return must(t, "export", "-addr", p.addrs["native"]) + must(t, "catalog", "dump", "-addr", p.addrs["native"])
	}
	marked, killed := t.TempDir(), t.TempDir()
	fileIn(t, marked, samplemarker.Name, "")
	want := content(marked, "-sample")

	loading := exec.CommandContext(t.Context(), kamaitachi(t), "node", "-sample", "-db", killed, "-set", "server.port=0", "-set", "server.native_port=0")
	if err := loading.Start(); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
		if logs, _ := filepath.Glob(filepath.Join(killed, "*.log")); len(logs) > 0 {
			break
		}
	}
	loading.Process.Kill()
	loading.Wait()
	if got := content(killed); got != want || !strings.Contains(got, "us:AAPL") || !strings.Contains(got, "fast_growth") {
		t.Errorf("the completed sample has %d bytes, and a whole load %d", len(got), len(want))
	}
}
