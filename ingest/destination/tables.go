package destination

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
)

// ErrUnknownTable means that a flag names a table that does not exist.
var ErrUnknownTable = errors.New("unknown table")

// TableOf returns the table of a flag, by number or name. With create an unknown name is a new
// table.
func TableOf(ctx context.Context, d Catalog, ref string, create bool) (protocol.Table, error) {
	tables, err := d.Tables(ctx)
	if err != nil {
		return protocol.Table{}, err
	}
	at, err := FindTable(tables, ref)
	switch {
	case err == nil:
		return *tables[at], nil
	case create:
		return NewTable(ref)
	}
	return protocol.Table{}, err
}

// FindTable returns the index of a table by its number or name.
func FindTable(tables []*protocol.Table, ref string) (int, error) {
	known := make([]string, 0, len(tables))
	for at, t := range tables {
		if tableref.Is(ref, t) {
			return at, nil
		}
		known = append(known, t.Name)
	}
	return 0, unknownTable(ref, known)
}

// NewTable returns a table that an import creates. Its name is checked before a file is, so that a
// dry run says what would be refused.
func NewTable(name string) (protocol.Table, error) {
	if err := protocol.CheckName(name); err != nil {
		return protocol.Table{}, fmt.Errorf("%q cannot be the name of a new table: %w", name, err)
	}
	if strings.Trim(name, "0123456789") == "" {
		return protocol.Table{}, fmt.Errorf("there is no table number %s, and the name of a new table cannot consist only of digits", name)
	}
	return protocol.Table{Name: name}, nil
}

// unknownTable returns the error about an unknown table, with the known ones.
func unknownTable(ref string, known []string) error {
	return fmt.Errorf("%w %q; the tables are %s%s", ErrUnknownTable, ref, strings.Join(known, ", "),
		suggest.Hint(ref, slices.Values(known)))
}

// GrowTables returns the catalog that a node makes of a write, to which sample definitions give
// way.
func GrowTables(tables []*protocol.Table, w *protocol.PutTables) ([]*protocol.Table, error) {
	w, err := shipped.MakeWay(tables, w, func(w *protocol.PutTables) error {
		_, err := engine.GrowTables(tables, w)
		return err
	})
	if err != nil {
		return nil, err
	}
	return engine.GrowTables(tables, w)
}

// Indicators returns the indicators that were not deleted.
func Indicators(t *protocol.Table) iter.Seq[*protocol.Indicator] {
	return func(yield func(*protocol.Indicator) bool) {
		for i := range t.Indicators {
			if !t.Indicators[i].Retired && !yield(&t.Indicators[i]) {
				return
			}
		}
	}
}
