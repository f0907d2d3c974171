package detect

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
)

// proposeSkipEmpty adds skip-empty if a row would become a report without values.
func (g *guess) proposeSkipEmpty() {
	values := g.valueColumns()
	if len(values) == 0 {
		return
	}
	markers := strings.Split(g.Words["missing"], ",")
	for _, r := range g.rows {
		hasValue := func(c *column) bool {
			text := r.field(c.Index)
			return !colkind.IsMissing(text) && c.Words[text] == 0 && !slices.Contains(markers, text)
		}
		if g.isReport(r) && !g.isDeclared(r) && !slices.ContainsFunc(values, hasValue) {
			g.say(dataset.SkipEmptyWord, "true", fmt.Sprintf("line %d has no value; as a report, it would hide the values before it", r.Line))
			return
		}
	}
}

// valueColumns returns the columns with the values of a row's report. There are none if each value
// has its own row or date, since those layouts store no empty reports.
func (g *guess) valueColumns() []*column {
	if c := g.called(g.value("value")); c != nil && strings.HasPrefix(g.value("indicator"), "=") {
		return []*column{c}
	}
	if g.pivoted {
		return nil
	}
	year := g.Named(colkind.Names("year"), colkind.Year)
	return roles.Keep(g.Of(colkind.Number, colkind.Year), func(c *column) bool { return c != year && canBeIndicator(c) })
}

// isReport tells a report from a blank line, a note, and a row that only describes its subject.
func (g *guess) isReport(r Row) bool {
	if g.CSV && len(r.Fields) < len(g.header) {
		return false
	}
	if g.reported == nil {
		return len(filled(r.Fields)) > 0
	}
	return strings.ContainsAny(r.field(g.reported.Index), "0123456789")
}

// isDeclared reports whether a row has a declare date. Without values, it may be a withdrawal.
func (g *guess) isDeclared(r Row) bool {
	return slices.ContainsFunc(g.Declared, func(c *column) bool { return strings.ContainsAny(r.field(c.Index), "0123456789") })
}

// field returns "" for the empty fields that a row omits at its end.
func (r Row) field(i int) string {
	if i < len(r.Fields) {
		return r.Fields[i]
	}
	return ""
}
