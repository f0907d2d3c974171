package command_test

import (
	"context"
	"io"
	"runtime"
	"testing"
	"weak"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// The interactive shell defines its commands again for each line.
func TestACommandThatHasRunIsCollected(t *testing.T) {
	var value weak.Pointer[string]
	c := command.New(command.Text{Name: "run"}, 0, func(f *pflag.FlagSet) command.Run {
		value = weak.Make(f.String("name", "", "a `name`"))
		return func(context.Context, []string) error { return nil }
	})
	if status := command.Main(t.Context(), c, []string{"-name", "a"}, command.Streams{Out: io.Discard, Err: io.Discard}); status != 0 {
		t.Fatalf("status %d", status)
	}
	runtime.GC()
	if value.Value() != nil {
		t.Error("the value of a flag is still reachable")
	}
}
