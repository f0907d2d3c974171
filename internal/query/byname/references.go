package byname

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// renames are the numbers that references must not use, with the names that replace them.
type renames struct {
	tables     map[string]string    // names by number
	indicators map[[2]string]string // ids by the table's name and the code
	// names has the name of every numbered table, including those whose number may stay.
	names map[string]string
	// moved has the new names of tables by their old names. It applies only to expressions.
	moved map[string]string
}

// apply rewrites the references of a table. It replaces the table's lists and does not modify them.
func (r *renames) apply(t *protocol.Table) {
	if table, indicator, qualified := strings.Cut(t.Splits, "."); qualified {
		t.Splits = lookUp(r.tables, table) + "." + r.indicator(table, indicator)
	} else {
		t.Splits = r.indicator(t.Name, t.Splits)
	}
	t.Formulas, t.Screens = slices.Clone(t.Formulas), slices.Clone(t.Screens)
	for i := range t.Formulas {
		t.Formulas[i].Expression = r.expression(t.Name, t.Formulas[i].Expression)
	}
	for i := range t.Screens {
		q := &t.Screens[i].Screen
		q.Where, q.Among = r.expression(t.Name, q.Where), r.expression(t.Name, q.Among)
		q.Columns, q.Sort = slices.Clone(q.Columns), slices.Clone(q.Sort)
		for j := range q.Columns {
			q.Columns[j].Of = r.column(t.Name, q.Columns[j])
		}
		for j := range q.Sort {
			q.Sort[j].Of = r.expression(t.Name, q.Sort[j].Of)
		}
	}
}

func lookUp(names map[string]string, ref string) string {
	if name, ok := names[ref]; ok {
		return name
	}
	return ref
}

func (r *renames) indicator(table, ref string) string {
	if id, ok := r.indicators[[2]string{lookUp(r.names, table), ref}]; ok {
		return id
	}
	return ref
}

// column returns the rewritten text of a column. An unnamed column may be a bare code.
func (r *renames) column(table string, c protocol.ScreenColumn) string {
	if id := r.indicator(table, c.Of); id != c.Of && c.As == "" {
		return id
	}
	return r.expression(table, c.Of)
}

// expression rewrites the numbers in backquotes and the names of moved tables. It leaves a syntax
// error for the node to report.
func (r *renames) expression(own, text string) string {
	var tokens []lex.Token
	for l := lex.New(text); len(tokens) == 0 || tokens[len(tokens)-1].Kind != lex.End; {
		var t lex.Token
		if l.Next(&t) != nil {
			return text
		}
		tokens = append(tokens, t)
	}
	var out strings.Builder
	copied := 0
	for i, t := range tokens {
		var name string
		switch {
		case t.Kind == lex.Name && tokens[i+1].Is("."):
			name = lookUp(r.moved, t.Text)
		case t.Kind != lex.Quoted:
			continue
		case tokens[i+1].Is("."):
			name = lookUp(r.moved, lookUp(r.tables, t.Text))
		case i >= 2 && tokens[i-1].Is("."):
			name = r.indicator(tokens[i-2].Text, t.Text)
		default:
			name = r.indicator(own, t.Text)
		}
		if name != t.Text {
			out.WriteString(text[copied:t.Pos] + spell(name, t.Kind == lex.Quoted))
			copied = t.End
		}
	}
	return out.String() + text[copied:]
}

// spell returns a name as an expression writes it. It has backquotes if the name that it replaces
// had them, or if it needs them.
func spell(name string, quoted bool) string {
	if !quoted && lex.NameLength(name) == len(name) && !lex.IsReserved(name) {
		return name
	}
	return "`" + strings.ReplaceAll(name, "`", "``") + "`"
}
