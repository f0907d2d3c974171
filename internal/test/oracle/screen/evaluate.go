package screen

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// Day is a date, in days since 1970-01-01.
type Day float64

// Evaluator computes an expression for a subject of a world: a float64, Near, string, Day, []string
// or bool, or nil where it is missing or unknown.
type Evaluator struct {
	World   *World
	Mistake string // one of Mistakes, or ""
}

// Evaluate returns the value of an expression for a subject. Its types must be right.
func (e Evaluator) Evaluate(text string, of *Subject) any {
	parsed, err := parse(text, e.Mistake)
	if err != nil {
		panic(err)
	}
	return e.Value(parsed, of)
}

// Value is Evaluate of an expression that was parsed.
func (e Evaluator) Value(x *Expression, of *Subject) any {
	return e.top(of).eval(x.root)
}

// eval returns the value of a term, nil = missing or unknown. At a step without a report,
// everything is missing.
func (r row) eval(t *term) any {
	if r.report == nil && r.mistake != "ago keeps what has no report there" {
		return nil
	}
	switch t.what {
	case "number":
		return t.value
	case "text":
		return t.text
	case "date":
		return Day(t.value)
	case "nothing":
		return nil
	case "name":
		return r.name(t)
	case "of":
		return r.other(t).eval(t.withoutKey().args[0])
	case "tag":
		return set(r.subject.Tags[t.text])
	case "and", "or", "not":
		return r.logic(t)
	case "missing":
		return r.eval(t.args[0]) == nil
	case "if":
		condition := r.eval(t.args[0])
		if condition == true || condition == nil && r.mistake == "if with unknown takes the first" {
			return r.eval(t.args[1])
		}
		return r.eval(t.args[2])
	case "coalesce":
		for _, arg := range t.args {
			if v := r.eval(arg); v != nil {
				return v
			}
		}
		return nil
	}
	switch {
	case t.overTime():
		return r.overTimeOnce(t)
	case t.overUniverse():
		return r.universe(t)
	case len(t.args) > 1 && arguments[t.what] == "":
		return r.operator(t)
	}
	return r.function(t)
}

// set returns texts as a value; an empty set is missing.
func set(texts []string) any {
	if len(texts) == 0 {
		return nil
	}
	return texts
}

func text(s string) any {
	if s == "" {
		return nil
	}
	return s
}

func day(d *int) any {
	if d == nil {
		return nil
	}
	return Day(*d)
}

// name returns an attribute, a column or an indicator.
func (r row) name(t *term) any {
	switch name := r.world.attribute(t); name {
	case "":
	case "subject", "name", "status", "category":
		return text(r.subject.Texts[name])
	case "listing_date":
		return day(r.subject.Listing)
	case "topic":
		return set(r.subject.Topics)
	case "at":
		return Day(r.world.Day)
	default:
		return field(r.in("").report, name)
	}
	if column := r.world.column(t, r.mistake); column != nil {
		return r.eval(column)
	}
	table := r.world.table(t.table)
	there := r.in(table)
	if there.report == nil || there.tooOld(t) || r.readsOverdue(t, there) {
		return nil
	}
	if r.readsQuarter(t) {
		return there.disjoint(t.text)
	}
	if r.world.Tables[table][t.text] == "flow" && r.origin != nil && r.mistake != "flows of different spans compare" {
		zero := r.origin.in(table).report
		if zero == nil || zero.Months != there.report.Months || r.world.oddMonths(table, zero) != r.world.oddMonths(table, there.report) {
			return nil
		}
	}
	if r.world.Tables[table][t.text] == "flow" && r.wholeYears && there.atSecondHalf() {
		return quarters{row: there, name: t.text}.ttm()
	}
	return indicator(there.report, t.text)
}

// tooOld reports whether the "within" of a name rejects the report at which its table was entered.
func (r row) tooOld(name *term) bool {
	return name.span.n > 0 && (r.entry == nil || r.entry.Day < name.span.before(r.entryDay))
}

// reportFields are the attributes that belong to a report of the query's table.
var reportFields = []string{"report_date", "declare_date", "year", "report_type", "period"}

func field(report *Report, name string) any {
	switch {
	case report == nil:
		return nil
	case name == "report_date":
		return Day(report.Day)
	case name == "declare_date":
		return day(report.Declare)
	case name == "year":
		return float64(report.Year)
	}
	return text(report.Texts[name])
}

func indicator(r *Report, name string) any {
	if r == nil {
		return nil
	}
	return number(r.Value(name))
}

// logic joins conditions as SQL does.
func (r row) logic(t *term) any {
	a := r.eval(t.args[0])
	if t.what == "not" {
		if a == nil {
			return r.mistaken("not of unknown is true")
		}
		return !a.(bool)
	}
	b := r.eval(t.args[1])
	decides := t.what == "or" // true decides or, false decides and
	switch {
	case (a == nil || b == nil) && decides && r.mistake == "or with unknown is unknown":
		return nil
	case a == decides || b == decides:
		return decides
	case a == nil || b == nil:
		return nil
	}
	return !decides
}

// mistaken returns true if this mistake is to be made, else unknown.
func (r row) mistaken(mistake string) any {
	if r.mistake == mistake {
		return true
	}
	return nil
}

// operator evaluates arithmetic and comparisons: with something missing they are missing or
// unknown.
func (r row) operator(t *term) any {
	a := r.eval(t.args[0])
	if t.what == "in" {
		var any any = false
		for _, arg := range t.args[1:] {
			if b := r.eval(arg); a == nil || b == nil {
				any = unknownUnless(any)
			} else if r.world.Compare(a, b) == 0 {
				return true
			}
		}
		return any
	}
	b := r.eval(t.args[1])
	if t.what == "between" {
		return r.between(a, b, r.eval(t.args[2]))
	}
	if a == nil || b == nil {
		return nil
	}
	switch t.what {
	case "+", "-", "*", "/", "^":
		return r.arithmetic(t.what, a, b)
	case "has", "contains", "starts_with", "ends_with":
		return r.search(t.what, a, b.(string))
	}
	sign := r.world.Compare(a, b)
	return map[string]bool{"=": sign == 0, "!=": sign != 0, "<": sign < 0, "<=": sign <= 0, ">": sign > 0, ">=": sign >= 0}[t.what]
}

func unknownUnless(v any) any {
	if v == true {
		return v
	}
	return nil
}

// between is a >= from and a <= to, as SQL joins them.
func (r row) between(a, from, to any) any {
	above, below := any(nil), any(nil)
	least := 0
	if r.mistake == "between leaves out its ends" {
		least = 1
	}
	if a != nil && from != nil {
		above = r.world.Compare(a, from) >= least
	}
	if a != nil && to != nil {
		below = r.world.Compare(to, a) >= least
	}
	switch {
	case above == false || below == false:
		return false
	case above == nil || below == nil:
		return nil
	}
	return true
}

// Compare orders two values of one type.
func (w *World) Compare(a, b any) int {
	switch x := a.(type) {
	case string:
		return strings.Compare(x, b.(string))
	case Day:
		return int(x - b.(Day))
	case float64, Near:
		p, q := nearOf(a), nearOf(b)
		if margin := p.Margin + q.Margin; margin > 0 && math.Abs(p.Value-q.Value) <= margin {
			w.doubt()
		}
		return cmp.Compare(p.Value, q.Value)
	}
	panic(fmt.Sprintf("%T has no order", a))
}

func (r row) search(op string, a any, part string) any {
	if in, ok := a.([]string); ok {
		if op == "has" && r.mistake != "has finds parts of a text" {
			return slices.Contains(in, part)
		}
		return slices.ContainsFunc(in, func(s string) bool { return strings.Contains(s, part) })
	}
	switch op {
	case "contains":
		return strings.Contains(a.(string), part)
	case "starts_with":
		return strings.HasPrefix(a.(string), part)
	}
	return strings.HasSuffix(a.(string), part)
}

// number returns x as a value: what is no finite number is missing.
func number(x float64) any {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return nil
	}
	return x
}

func (r row) arithmetic(op string, a, b any) any {
	if divisor, ok := b.(Near); ok && op == "/" && math.Abs(divisor.Value) <= divisor.Margin {
		r.world.doubt()
	}
	return r.apply(func(v []float64) float64 {
		switch x, y := v[0], v[1]; {
		case op == "+":
			return x + y
		case op == "-":
			return x - y
		case op == "*":
			return x * y
		case op == "^":
			return math.Pow(x, y)
		case y == 0 && r.mistake == "division by zero is zero":
			return 0
		default:
			return x / y
		}
	}, a, b)
}
