package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/shell"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/internal/query/display"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// numberStyle is how tables show numbers: one of shell.NumberStyles, or "" for numbersAuto.
type numberStyle string

// The styles.
const (
	numbersAuto    numberStyle = "auto" // with all digits, unless a column has a format in the catalog
	numbersExact   numberStyle = "exact"
	numbersEnglish numberStyle = "en"
	numbersChinese numberStyle = "zh"
)

// numbersFlag defines -numbers.
func (l *link) numbersFlag(f *pflag.FlagSet) {
	f.Func("numbers", "`style` of numbers in tables: exact, en (27.06B), zh (270.6亿) or auto (default: by the locale, "+
		"on a terminal)", func(v string) error {
		if !slices.Contains(shell.NumberStyles, v) {
			return errors.New("want auto, exact, en or zh")
		}
		l.numbers = numberStyle(v)
		return nil
	})
	choices(f, "numbers", shell.NumberStyles...)
}

// on returns the style for an output: on a terminal, auto becomes the locale's.
func (n numberStyle) on(out io.Writer, env []string) numberStyle {
	if n = cmp.Or(n, numbersAuto); n == numbersAuto && termtext.IsTerminal(out) {
		return localeStyle(env)
	}
	return n
}

// localeStyle reads the locale's variables in the order of POSIX.
func localeStyle(env []string) numberStyle {
	if strings.HasPrefix(cmp.Or(variable(env, "LC_ALL"), variable(env, "LC_NUMERIC"), variable(env, "LANG")), "zh") {
		return numbersChinese
	}
	return numbersEnglish
}

// applyFormats rewrites the numbers of a grid that shows the columns of q. Without the catalog,
// which is only needed for this, they keep all digits.
func (g *grid) applyFormats(ctx context.Context, c *client.Client, q *protocol.Screen, style numberStyle) {
	var catalog protocol.Catalog
	if len(q.Columns)+len(g.expressions) == 0 || len(g.rows) == 0 || style == numbersExact || c.Catalog(ctx, &catalog) != nil {
		return
	}
	g.formatWith(catalog.Tables, q, style)
}

// formatWith is applyFormats with a catalog that is already known; nil = there is none.
func (g *grid) formatWith(tables []*protocol.Table, q *protocol.Screen, style numberStyle) {
	scope := &display.Scope{Tables: tables, Table: q.Table, Columns: q.Columns}
	switch {
	case tables == nil, style == numbersExact:
	case style == numbersEnglish:
		g.round(scope, display.English)
	case style == numbersChinese:
		g.round(scope, display.Chinese)
	case g.expressions == nil:
		g.applyDeclared(scope)
	}
}

// round rewrites all numbers for people.
func (g *grid) round(scope *display.Scope, l display.Language) {
	for column, name := range g.columns {
		format := display.Formatter(scope.Column(name), l)
		for i, row := range g.rows {
			value, ok := row[column].value()
			if !ok || row[column].none {
				continue
			}
			if g.expressions == nil {
				row[column].text = format(value)
			} else if _, err := strconv.ParseFloat(g.expressions[i], 64); err != nil { // a literal stays as it is
				row[column].text = display.Formatter(scope.Expression(g.expressions[i]), l)(value)
			}
			row[column].right = true
		}
	}
}

// applyDeclared rewrites the columns that are an indicator or a formula with a format of its own.
func (g *grid) applyDeclared(scope *display.Scope) {
	for column, name := range g.columns {
		if !slices.Contains(scope.Columns, protocol.ScreenColumn{Of: name}) {
			continue
		}
		text := formatOf(scope.Tables, cmp.Or(scope.Table, "1"), name)
		if table, id, qualified := strings.Cut(name, "."); text == "" && qualified {
			text = formatOf(scope.Tables, table, id)
		}
		format, err := protocol.ParseFormat(text)
		if text == "" || err != nil {
			continue
		}
		for _, row := range g.rows {
			if value, ok := row[column].value(); ok && !row[column].none {
				row[column].text = format.Text(value)
			}
		}
	}
}

// formatOf returns the display format of an indicator or formula of a table; "" = there is none.
func formatOf(tables []*protocol.Table, table, name string) string {
	at, err := destination.FindTable(tables, table)
	if err != nil {
		return ""
	}
	for in := range destination.Indicators(tables[at]) {
		if in.ID == name || in.Code == name {
			return in.Format
		}
	}
	if f := tables[at].Formula(name); f != nil {
		return f.Format
	}
	return ""
}

// shown returns the table and the columns that the query shows.
func (a *asked) shown() *protocol.Screen {
	if a.screen != nil {
		return a.screen
	}
	q := &protocol.Screen{Table: a.view.Table}
	for _, id := range a.view.IDs {
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: id})
	}
	return q
}
