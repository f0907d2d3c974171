package job

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// crowdedTarget starts other imports into the same table after the first write of an import.
type crowdedTarget struct {
	*undoWatcher
	others   int
	once     sync.Once
	warnings []string
}

func (c *crowdedTarget) Put(ctx context.Context, w *protocol.Put) error {
	err := c.undoWatcher.Put(ctx, w)
	c.once.Do(func() {
		for n := 1; n <= c.others && err == nil; n++ {
			report := w.Reports[0]
			report.Subject = fmt.Sprint("other", n)
			other := protocol.Put{Table: w.Table, IDs: w.IDs, Reports: []protocol.Report{report}, Import: protocol.ImportID{byte(n)}, Undoable: true}
			err = c.undoWatcher.Put(ctx, &other)
		}
	})
	return err
}

func (c *crowdedTarget) Warnf(_, format string, args ...any) {
	c.warnings = append(c.warnings, fmt.Sprintf(format, args...))
}

func TestAnImportSaysIfOthersHaveDisplacedItsUndo(t *testing.T) {
	for others, want := range map[int]bool{protocol.MaxImports - 1: false, protocol.MaxImports: true} {
		c := &crowdedTarget{undoWatcher: newUndoWatcher(t), others: others}
		var paths []string
		for _, name := range []string{"a", "b"} {
			paths = append(paths, c.file(name, "x", "1"))
		}
		job := New(Options{Table: "t", Create: true}, paths, &Sources{}, c, c)
		if err := job.Load(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
		if got := strings.Contains(strings.Join(c.warnings, "\n"), "of 10000 reports"); got != want {
			t.Errorf("beside %d other imports, the warnings are %q", others, c.warnings)
		}
	}
}
