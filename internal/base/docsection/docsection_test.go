package docsection

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	begin = "Before.\n\n<!-- begin table: make tables -->\n"
	end   = "<!-- end table -->\n\nAfter.\n"
)

func TestSpliceNeedsBothMarkersAndTheCommand(t *testing.T) {
	for _, page := range []string{begin, end, end + begin, strings.Replace(begin, "make", "run", 1) + end} {
		if _, err := (Sections{"table": "new\n"}).Splice(page, "make tables"); err == nil {
			t.Errorf("%q was accepted", page)
		}
	}
}

func TestCheckWritesOnlyWhenAsked(t *testing.T) {
	const outdated, current = begin + "\nold\n\n" + end, begin + "\nnew\n\n" + end
	path := filepath.Join(t.TempDir(), "page.md")
	if err := os.WriteFile(path, []byte(outdated), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		update, fails bool
		want          string
	}{{fails: true, want: outdated}, {update: true, want: current}, {want: current}} {
		err := Sections{"table": "new\n"}.Check(path, "make tables", step.update)
		if (err != nil) != step.fails || err != nil && !strings.HasSuffix(err.Error(), "run make tables") {
			t.Errorf("step %d: %v", i, err)
		}
		if page, err := os.ReadFile(path); err != nil || string(page) != step.want {
			t.Errorf("step %d: the page is %q (%v), want %q", i, page, err, step.want)
		}
	}
}
