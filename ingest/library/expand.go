package library

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// piece is literal text, or the name of an indicator or a formula if it has a table.
type piece struct {
	table *protocol.Table
	text  string
}

// expression is a template whose placeholders are filled. Its text depends on the table that will
// hold it.
type expression struct {
	pieces          []piece
	compound        bool // it needs brackets beside an operator
	roles           []*role
	formulas        []*written // that it names, each after the formulas that it needs
	notes, warnings []string
	unadjusted      bool // It reads prices that nothing adjusts for splits.
}

func literal(text string) *expression { return &expression{pieces: []piece{{text: text}}} }

// text returns the expression for a table. With nil, all names have their table.
func (e *expression) text(home *protocol.Table) string {
	var b strings.Builder
	for _, p := range e.pieces {
		if p.table == nil {
			b.WriteString(p.text)
		} else {
			b.WriteString(reference(home, p.table, p.text))
		}
	}
	return b.String()
}

// depend records that e needs all that another expression needs.
func (e *expression) depend(on *expression) {
	e.roles, e.formulas = union(e.roles, on.roles), union(e.formulas, on.formulas)
	e.notes, e.warnings = union(e.notes, on.notes), union(e.warnings, on.warnings)
	e.unadjusted = e.unadjusted || on.unadjusted
}

// concat joins the parts of a call, or of anything else that needs no brackets.
func concat(parts ...*expression) *expression {
	out := &expression{}
	for _, part := range parts {
		out.pieces = append(out.pieces, part.pieces...)
		out.depend(part)
	}
	return out
}

func union[S ~[]T, T comparable](to, more S) S {
	for _, item := range more {
		if !slices.Contains(to, item) {
			to = append(to, item)
		}
	}
	return to
}

// written is a formula of the library for the user's tables.
type written struct {
	protocol.Formula
	table *protocol.Table
	taken string // what has its name already; "" = nothing
	kept  bool   // The name belongs to a different version of this formula, which stays applied.
}

// expander fills the templates of the library with the columns of a layout.
type expander struct {
	*layout
	o          *Options
	indexClose *column // of the benchmark, if that is not among the prices
	expanded   map[string]*expression
	formulas   map[string]*written
	naming     naming
	probes     *probes // It is nil in an expander for queries.

	markerDays map[*protocol.Table]*expression // It has the helper of each table of markers.

	currencies         *currencies // It is nil if no stock names a currency, or before the search.
	searchedCurrencies bool
}

// naming says how an expression refers to a formula of the library.
type naming int

const (
	proposedNames naming = iota // A formula has the name under which the proposal defines it.
	noNames                     // Every formula is written out, so the expression needs no change of the catalog.
	appliedNames                // A formula is written out unless the catalog has it, with the user's flags and edits.
)

// forQueries returns an expander of the same layout whose expressions can run at once.
func (e *expander) forQueries(n naming) *expander {
	return &expander{layout: e.layout, o: e.o, indexClose: e.indexClose, expanded: map[string]*expression{}, naming: n}
}

// resolve returns what a placeholder stands for. The error is a lack if a column is missing.
func (e *expander) resolve(name string) (out *expression, err error) {
	if out = e.expanded[name]; out != nil {
		return out, nil
	}
	qualifier, roleName := splitQualifier(name)
	f, isFormula := load().formulas[name]
	switch r, term := findRole(roleName), load().Terms[name]; {
	case qualifier == "any", qualifier == "many", qualifier == "most":
		out, err = e.probes.test(qualifier, roleName)
	case qualifier == "ttm", qualifier == "sq":
		out, err = e.callOnFlow(qualifier, roleName)
	case qualifier == "last_action":
		out, err = e.lastAction(roleName)
	case qualifier == "applied":
		out, err = e.applied(load().formulas[roleName])
	case qualifier == "tagged":
		out, err = e.tagged(roleName)
	case qualifier == "rate_of", name == "sole_currency", name == "same_currency":
		out, err = e.currencyTerm(name, roleName)
	case r != nil:
		out, err = e.role(r, qualifier)
	case term != nil:
		out, err = e.choose(term)
	case isFormula:
		out, err = e.formula(f)
	case name == "benchmark" && e.o.Benchmark != "":
		out = literal(quoteText(e.o.Benchmark))
	case name == "index_close" && e.indexClose != nil:
		out = &expression{pieces: []piece{{e.indexClose.table, e.indexClose.indicator.ID}}}
	case name == "benchmark", name == "index_close":
		err = lack{"-benchmark"}
	case name == "in_formula" && e.naming == proposedNames:
		out = literal("1")
	case name == "in_formula":
		err = lack{}
	case name == "as_traded" && e.o.Adjusted != nil && !*e.o.Adjusted:
		out = literal("1")
	case name == "as_traded":
		err = lack{"-adjusted=false"}
	default:
		panic("BUG: the library does not define {" + name + "}")
	}
	e.expanded[name] = out
	return out, err
}

// splitQualifier separates a placeholder such as "adjusted close", as sets.yaml explains.
func splitQualifier(name string) (qualifier, rest string) {
	if qualifier, rest, ok := strings.Cut(name, " "); ok {
		return qualifier, rest
	}
	return "", name
}

// qualify returns a lack unless a column is what a qualifier asks for.
func (e *expander) qualify(c *column, qualifier string) (err error) {
	ok, needs := true, ""
	switch qualifier {
	case "":
	case "adjusted":
		ok, needs = e.adjusted(c), "adjusted for splits (docs/guides/markets.md#splits)"
	case "restated":
		ok, needs = e.adjusted(c) && !c.adjustedByNode(), "adjusted by the vendor"
	case "separate":
		ok, needs = c.table != e.prices, "in another table than the prices"
	case "same_day":
		ok, err = e.accompaniesBars(c)
		needs = "for each bar"
	case "zeroed":
		ok, err = e.hasZeros(c)
		needs = "with zeros"
	default:
		panic("BUG: the library does not define the qualifier " + qualifier)
	}
	if err == nil && !ok {
		return lack{c.String() + " " + needs}
	}
	return err
}

func (e *expander) role(r *role, qualifier string) (*expression, error) {
	c, err := e.column(r)
	if err != nil {
		return nil, err
	}
	if err := e.qualify(c, qualifier); err != nil {
		return nil, err
	}
	out := &expression{pieces: []piece{{c.table, c.indicator.ID}}, roles: []*role{r}}
	if qualifier == "same_day" {
		out.pieces = ofSameDay(out.pieces[0])
	}
	if scale := c.name.Scale; scale != 0 && scale != 1 {
		out.pieces, out.compound = append(out.pieces, piece{text: " * " + strconv.FormatFloat(scale, 'f', -1, 64)}), true
	}
	if c.name.Note != "" {
		out.notes = []string{c.name.Note}
	}
	return out, nil
}

// callOnFlow applies ttm or sq to a role. These functions take only the name of an indicator, so
// the factor of its unit follows the call.
func (e *expander) callOnFlow(function, name string) (*expression, error) {
	flow, err := e.resolve(name)
	if err != nil {
		return nil, err
	}
	column, scale := flow.pieces[0], flow.pieces[1:]
	out := &expression{pieces: append([]piece{{text: function + "("}, column, {text: ")"}}, scale...), compound: flow.compound}
	out.depend(flow)
	return out, nil
}

// ofSameDay reads a column of another table in a window that has only the day of the step.
func ofSameDay(column piece) []piece {
	return []piece{{text: "last("}, column, {text: ", last 1d)"}}
}

// tagged returns a lack unless a query may name a kind of tag, because a stock has it.
func (e *expander) tagged(kind string) (*expression, error) {
	if e.naming == proposedNames || e.prices == nil || e.count == nil {
		return nil, lack{}
	}
	n, err := e.count(e.prices.Name, tagCall(kind)+" is not missing")
	if err != nil && !errors.Is(err, protocol.ErrBadRequest) {
		return nil, err
	} else if n == 0 {
		return nil, lack{}
	}
	return literal("1"), nil
}

// choose fills the first alternative that applies and has its columns.
func (e *expander) choose(d definition) (*expression, error) {
	var all lack
	for _, a := range d {
		if ok, err := e.applies(a); err != nil {
			return nil, err
		} else if !ok {
			continue
		}
		out, err := e.fill(a.Is)
		var reasons lack
		if errors.As(err, &reasons) {
			all = union(all, reasons)
			continue
		} else if err != nil {
			return nil, err
		}
		out.unadjusted = out.unadjusted || a.Unadjusted
		if out.notes, err = e.remark(out.notes, a.Note); err == nil {
			out.warnings, err = e.remark(out.warnings, a.Warning)
		}
		return out, err
	}
	return nil, all
}

// applies tests the conditions of an alternative. Unless comes first, since it can spare the probe
// in If.
func (e *expander) applies(a alternative) (bool, error) {
	for i, name := range []string{a.Unless, a.If} {
		if name == "" {
			continue
		}
		_, err := e.resolve(name)
		if err != nil && !errors.As(err, new(lack)) {
			return false, err
		}
		if available, wanted := err == nil, i == 1; available != wanted {
			return false, nil
		}
	}
	return true, nil
}

// remark adds a note or a warning to a list, with its placeholders filled.
func (e *expander) remark(list []string, template string) ([]string, error) {
	if template == "" {
		return list, nil
	}
	var failed error
	text := placeholder.ReplaceAllStringFunc(template, func(name string) string {
		out, err := e.resolve(strings.Trim(name, "{}"))
		if err != nil {
			failed = err
			return ""
		}
		return out.text(nil)
	})
	return union(list, []string{text}), failed
}

var (
	placeholder = regexp.MustCompile(`\{[a-z0-9_ ]+\}`)
	factor      = regexp.MustCompile(` [*/] ` + placeholder.String())
	flowCall    = regexp.MustCompile(`\b(ttm|sq)\(\{([a-z0-9_ ]+)\}\)`)
	// An argument, or a whole expression, needs no brackets.
	beforeArgument = regexp.MustCompile(`(^|\(|, )$`)
	afterArgument  = regexp.MustCompile(`^($|\)|,)`)
)

// fill replaces the placeholders of a template.
func (e *expander) fill(template string) (*expression, error) {
	out, done := &expression{}, 0
	template = flowCall.ReplaceAllString(template, "{$1 $2}")
	template = factor.ReplaceAllStringFunc(template, func(text string) string {
		part, err := e.resolve(strings.Trim(text, " */{}"))
		if err != nil || part.text(nil) != "1" {
			return text // the loop below returns the error
		}
		out.depend(part)
		return ""
	})
	var shape strings.Builder // the result, with an x for each operand
	for _, at := range placeholder.FindAllStringIndex(template, -1) {
		part, err := e.resolve(template[at[0]+1 : at[1]-1])
		if err != nil {
			return nil, err
		}
		out.depend(part)
		before, pieces, operand := template[done:at[0]], part.pieces, "x"
		isArgument := beforeArgument.MatchString(template[:at[0]]) && afterArgument.MatchString(template[at[1]:])
		switch {
		case part.compound && isArgument:
			operand = "x + x"
		case part.compound:
			pieces = slices.Concat([]piece{{text: "("}}, pieces, []piece{{text: ")"}})
		}
		out.pieces, done = append(append(out.pieces, piece{text: before}), pieces...), at[1]
		shape.WriteString(before + operand)
	}
	out.pieces = append(out.pieces, piece{text: template[done:]})
	out.compound = hasOperator(shape.String() + template[done:])
	return out, nil
}

// hasOperator reports whether a template has an operator outside all brackets. Templates put spaces
// around binary operators.
func hasOperator(template string) bool {
	depth := 0
	for _, r := range template {
		switch {
		case r == '(':
			depth++
		case r == ')':
			depth--
		case depth == 0 && (r == ' ' || r == '-'):
			return true
		}
	}
	return false
}

// formula writes a formula, and returns how other formulas use it: by name, or written out if the
// name means something else in the catalog.
func (e *expander) formula(f formula) (*expression, error) {
	body, err := e.body(f)
	if err != nil {
		return nil, err
	}
	table := e.home(body)
	if f.In != "" {
		c, err := e.column(findRole(f.In))
		if err != nil {
			return nil, err
		}
		table = c.table
	}
	if e.naming != proposedNames {
		return e.inQuery(f, table, body), nil
	}
	w := &written{table: table}
	w.Formula = protocol.Formula{ID: e.o.Prefix + f.Name, Expression: body.text(w.table), Title: f.Title, Format: f.Format}
	for in := range destination.Indicators(w.table) {
		if in.ID == w.ID || in.Code == w.ID {
			w.taken = "an indicator"
		}
	}
	switch stored := w.table.Formula(w.ID); {
	case stored == nil:
	case stored.Expression == w.Expression:
		w.Formula = *stored // keep the user's title and format
	case !e.o.Replace:
		w.taken, w.kept = "another formula", stored.Title == f.Title
	}
	e.formulas[f.Name] = w
	switch {
	case w.taken == "":
	case !f.ByName:
		return body, nil
	case w.kept:
		w.Formula = *w.table.Formula(w.ID)
	default:
		return nil, fmt.Errorf("%s: %s", w.ID, takenReason(w.table, w.taken))
	}
	out := &expression{pieces: []piece{{w.table, w.ID}}}
	out.depend(body)
	out.formulas = append(out.formulas, w)
	return out, nil
}

// body returns the expression of a formula. If the formula reads prices that nothing adjusts, the
// expression is missing while its span has a split. The same holds for an unadjusted action.
func (e *expander) body(f formula) (*expression, error) {
	body, err := e.choose(f.Is)
	if err != nil || f.Span == "" {
		return body, err
	}
	if strings.HasSuffix(f.Span, "d") {
		if skips, err := e.skipsDays(e.prices); err != nil {
			return nil, err
		} else if skips {
			return nil, lack{"daily bars, but those in " + e.prices.Name + " are further apart"}
		}
	}
	if body, err = e.guardActions(f, body); err != nil || !body.unadjusted {
		return body, err
	}
	hasSplit, err := e.fill("count({split_today}, " + f.Span + ", 1) > 0")
	if errors.As(err, new(lack)) { // The data shows no splits, and the body has the warning about that.
		return body, nil
	} else if err != nil {
		return nil, err
	}
	return missingIf(hasSplit, body), nil
}

// inQuery returns how a query reads a formula of a table that has this body.
func (e *expander) inQuery(f formula, table *protocol.Table, body *expression) *expression {
	stored := f.storedIn(table, e.o.Prefix)
	if stored == nil || e.naming == noNames {
		return body
	}
	out := &expression{pieces: []piece{{table, stored.ID}}}
	out.depend(body)
	return out
}

// applied returns the name of a formula of the library that the catalog has, if the expander reads
// applied formulas. Otherwise it returns a lack.
func (e *expander) applied(f formula) (*expression, error) {
	for _, t := range append([]*protocol.Table{e.prices}, e.tables...) {
		if t == nil || e.naming != appliedNames {
			continue
		}
		if stored := f.storedIn(t, e.o.Prefix); stored != nil {
			return &expression{pieces: []piece{{t, stored.ID}}}, nil
		}
	}
	return nil, lack{"the formula " + f.Name}
}

// storedIn returns the formula of a table that the library has written, or nil. It prefers the
// given prefix to any other. The title tells it from a formula of the user's that only has the same
// name.
func (f formula) storedIn(t *protocol.Table, prefix string) *protocol.Formula {
	if stored := t.Formula(prefix + f.Name); stored != nil && stored.Title == f.Title {
		return stored
	}
	for i := range t.Formulas {
		if stored := &t.Formulas[i]; stored.Title == f.Title && strings.HasSuffix(stored.ID, f.Name) {
			return stored
		}
	}
	return nil
}

// home returns the table that holds a formula: the prices if it reads a daily table or no table,
// else the table of its first flow, else that of its first column.
func (e *expander) home(out *expression) *protocol.Table {
	if len(out.roles) == 0 || slices.ContainsFunc(out.roles, func(r *role) bool { return r.In != inReports }) {
		return e.prices
	}
	first := max(slices.IndexFunc(out.roles, func(r *role) bool { return r.Flow }), 0)
	return e.found[out.roles[first]].table
}
