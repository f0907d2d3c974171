package screen

import (
	"cmp"
	"slices"
	"strings"
)

// Name is a name in an expression: of an attribute, a column or an indicator, or a kind of tag.
type Name struct {
	Table, Name string
	Exact       bool // in backquotes
	Tag         bool
}

// Names returns the names of an expression.
func (e *Expression) Names() []Name { return e.root.names(nil) }

// IsName reports whether the expression is a name and nothing else.
func (e *Expression) IsName() bool { return e.root.what == "name" || e.root.what == "tag" }

func (t *term) names(all []Name) []Name {
	switch t.what {
	case "name":
		all = append(all, Name{Table: t.table, Name: t.text, Exact: t.exact})
	case "tag":
		all = append(all, Name{Name: t.text, Tag: true})
	}
	for _, arg := range t.args {
		all = arg.names(all)
	}
	if t.by != nil {
		all = t.by.names(all)
	}
	return all
}

// types are those of the attributes.
var types = map[string]string{"subject": "text", "name": "text", "status": "text", "category": "text", "report_type": "text", "period": "text",
	"report_date": "date", "declare_date": "date", "listing_date": "date", "year": "number", "topic": "set", "at": "date"}

// IsAttribute reports whether a name is that of an attribute.
func IsAttribute(name string) bool { return types[name] != "" }

// Type returns the type of an expression: number, text, date, set or condition.
func (w *World) Type(e *Expression) string { return cmp.Or(w.typ(e.root), "number") }

// typ is "" for the literal missing, which takes any type.
func (w *World) typ(t *term) string {
	switch t.what {
	case "nothing":
		return ""
	case "text", "date":
		return t.what
	case "lower":
		return "text"
	case "tag":
		return "set"
	case "name":
		if column := w.column(t, ""); column != nil {
			return cmp.Or(w.typ(column), "number")
		}
		return cmp.Or(types[w.attribute(t)], "number")
	case "if":
		return cmp.Or(w.typ(t.args[1]), w.typ(t.args[2]))
	case "coalesce", "ago", "ahead", "fy", "eom", "last", "of":
		typ := ""
		for _, arg := range t.withoutKey().args {
			typ = cmp.Or(typ, w.typ(arg))
		}
		return typ
	}
	if slices.Contains(strings.Fields("cross and or not missing in between = != < <= > >= has contains starts_with ends_with"), t.what) {
		return "condition"
	}
	return "number"
}

// Group returns the group of a subject, "" = none. by is a kind of tag, category or status.
func (s *Subject) Group(by string) string {
	parsed, err := Parse("count(by = " + by + ")")
	if err != nil {
		panic(err)
	}
	group, _ := row{subject: s}.group(parsed.root.by).(string)
	return group
}

// ReportedSince returns the condition that the current report is dated on or after a day.
func ReportedSince(day int) *Expression {
	return &Expression{&term{what: ">=", args: []*term{{what: "name", text: "report_date"}, {what: "date", value: float64(day)}}}}
}
