package need

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
)

// recorder records how a test would have ended.
type recorder struct {
	testing.TB
	ended string
}

func (r *recorder) Skipf(format string, args ...any)  { r.end("skipped: "+format, args) }
func (r *recorder) Fatalf(format string, args ...any) { r.end("failed: "+format, args) }

func (r *recorder) end(format string, args []any) {
	r.ended = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func outcome(t *testing.T, test func(testing.TB)) string {
	r, done := &recorder{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		test(r)
	}()
	<-done
	return r.ended
}

func TestMissingProgramSkipsOrFailsAndIsNamed(t *testing.T) {
	for strict, want := range map[string]string{"": "skipped: ", "1": "failed: "} {
		t.Setenv(Strict, strict)
		got := outcome(t, func(t testing.TB) { Program(t, "no-such-program") })
		if !strings.HasPrefix(got, want) || !strings.Contains(got, "no-such-program") {
			t.Errorf("%s=%s: got %q, want %q and the program's name", Strict, strict, got, want)
		}
		if got := outcome(t, func(t testing.TB) { Program(t, "go") }); got != "" {
			t.Errorf("%s=%s: an installed program: %s", Strict, strict, got)
		}
	}
}
