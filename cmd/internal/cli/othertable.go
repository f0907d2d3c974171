package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/shell"
	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// withOtherTables adds a hint to an error about a name that the query's table lacks. The hint lists
// the tables that have the name. The node cannot give it, because the node compiles a query without
// knowing which tables' formulas the user may see. Other errors are returned unchanged.
func (l *link) withOtherTables(ctx context.Context, err error, table string) error {
	misplaced, ok := errors.AsType[*shell.Misplaced](err)
	if !ok {
		return err
	}
	name := bareNameAt(misplaced.Text, misplaced.Column)
	if name == "" {
		return err
	}
	c, done, failure := l.connect(ctx)
	if failure != nil {
		return err // The query's error is still the one to report.
	}
	defer done()
	var catalog protocol.Catalog
	if c.Catalog(ctx, &catalog) != nil {
		return err
	}
	own := tableref.Find(catalog.Tables, cmp.Or(table, "1"))
	if own == nil || hasName(own, name) {
		return err
	}
	var flags []string
	for _, t := range catalog.Tables {
		if hasName(t, name) {
			flags = append(flags, "-table "+shellword.Quote(t.Name))
		}
	}
	if len(flags) == 0 {
		return err
	}
	misplaced.Err = fmt.Errorf("%w\nThe table %q has no %s. To query a table that has it, use %s", misplaced.Err, own.Name, name,
		strings.Join(flags, " or "))
	return err
}

// bareNameAt returns the name at a column of an expression, counted in characters from 1. It
// returns "" for a function, a table, or a name that has its table before it.
func bareNameAt(expression string, column int) string {
	text := []rune(expression)
	if column < 1 || column > len(text) || column > 1 && text[column-2] == '.' {
		return ""
	}
	rest := string(text[column-1:])
	name := rest[:lex.NameLength(rest)]
	if after := strings.TrimSpace(rest[len(name):]); strings.HasPrefix(after, "(") || strings.HasPrefix(after, ".") {
		return ""
	}
	return name
}

// hasName reports whether a table has an indicator or a formula of a name.
func hasName(t *protocol.Table, name string) bool {
	isIndicator := func(in protocol.Indicator) bool { return !in.Retired && (in.ID == name || in.Code == name) }
	return slices.ContainsFunc(t.Indicators, isIndicator) || t.Formula(name) != nil
}
