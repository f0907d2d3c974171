package destination

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// What every command says of a table that there is not: the nearest, and nothing of flags that only
// an import has.
func TestImportSuggestsTables(t *testing.T) {
	err := unknownTable("fnance", []string{"finance", "ops"})
	if want := `unknown table "fnance"; the tables are finance, ops; did you mean "finance"?`; err.Error() != want || !errors.Is(err, ErrUnknownTable) {
		t.Errorf("it says %q, want %q", err, want)
	}
	if err := unknownTable("zzzz", []string{"finance"}); strings.Contains(err.Error(), "mean") {
		t.Errorf("nothing is like it: %v", err)
	}
}

// An import is often what overloads a node, and waits until it is let in.
func TestImportsWaitForABusyNode(t *testing.T) {
	busy := protocol.Errorf(protocol.CodeOverloaded, "this one would wait about 392ms")
	for _, c := range []struct {
		refused int
		then    error
	}{{0, nil}, {2, nil}, {1, protocol.ErrForbidden}} {
		asked := 0
		err := Patiently(t.Context(), func() error {
			if asked++; asked <= c.refused {
				return fmt.Errorf("PUT: %w", busy)
			}
			return c.then
		})
		if asked != c.refused+1 || !errors.Is(err, c.then) {
			t.Errorf("refused %d times, then %v: asked %d times, %v", c.refused, c.then, asked, err)
		}
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if err := Patiently(ended, func() error { return busy }); !errors.Is(err, protocol.ErrOverloaded) {
		t.Errorf("interrupted: %v", err)
	}
}
