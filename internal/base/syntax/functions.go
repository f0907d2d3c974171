package syntax

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
)

// Family is what a function looks at.
type Family uint8

// The families.
const (
	OfValues   Family = iota // values of one report
	OfPeriods                // values of one subject at other times, or of another subject
	OfUniverse               // values of all subjects
)

// Function is the signature of a function: a row of functions_table.go.
type Function struct {
	Example  string // a call, which identifies the row
	Name     string // set by register
	Family   Family // set by register
	Weighted bool   // the second argument follows "weight ="
	Ties     bool   // "ties =" may follow
	Window   bool   // it reduces all steps of a span; this implies span and counts
	// Since is language.New for a function that the previous release lacks.
	Since language.Level

	usage    string // for errors; default: the example
	min, max int    // arguments that are expressions; default 1
	param    *param // a number literal follows the first of them; the same for all functions of a name
	span     bool   // a span stands behind them
	counts   bool   // a whole number may stand at the end: decimals, or how many values must exist
	ordered  bool   // asc or desc may follow
}

var (
	// functions has each function under its name. Several of one name are told apart by their
	// arguments: min(a, b) is of values, min(x, 8q) of periods and min(x) of the universe.
	functions = map[string][]*Function{}
	// callNames are what may stand in front of a bracket.
	callNames []string
)

func init() {
	register(OfValues, valueFunctions)
	register(OfUniverse, universeFunctions)
	register(OfPeriods, periodFunctions)
	callNames = append(slices.Sorted(maps.Keys(functions)), "tag")
}

// Functions returns all functions. The caller must not change them.
func Functions() []*Function {
	return slices.Concat(valueFunctions, universeFunctions, periodFunctions)
}

// register adds the functions of a family, with their defaults.
func register(of Family, rows []*Function) {
	for _, f := range rows {
		f.Family, f.Name = of, f.Example[:strings.IndexByte(f.Example, '(')]
		if f.max == 0 {
			f.min = max(f.min, 1)
			f.max = f.min
		}
		if f.Window {
			f.span, f.counts = true, true
		}
		if f.usage == "" && of == OfUniverse {
			f.usage = f.Example + " or " + strings.TrimSuffix(f.Example, ")") + `, by = tag("industry"))`
		}
		f.usage = cmp.Or(f.usage, f.Example)
		if same := functions[f.Name]; f.Window && len(same) > 0 && !strings.Contains(same[0].usage, f.Example) {
			same[0].usage += " over the universe, or " + f.usage + " over time" // errors show that of the first
		}
		functions[f.Name] = append(functions[f.Name], f)
	}
}

// OfName is the function whose first argument is the key of a subject.
const OfName = "of"

// maxList bounds the arguments of min, max and coalesce; the nodes of a tree bound them earlier.
const maxList = maxNodes

// arguments are what stands in the brackets of a call.
type arguments struct {
	list    []*Node
	span    Span
	last    bool // the span follows "last"
	every   Span
	subject string // the literal key in of()
	key     *Node  // or else its computed key
	count   int
	counted bool
	order   string // asc, desc or ""
	by      *Node
	ties    string // first, last or ""

	param    float64
	hasParam bool
	weighted bool
}

// fits reports whether a function takes the arguments.
func (f *Function) fits(a *arguments) bool {
	return len(a.list) >= f.min && len(a.list) <= f.max && (a.span.N > 0) == f.span && (!a.counted || f.counts) &&
		(a.every.N == 0 && !a.last || f.Window) && (a.ties == "" || f.Ties) &&
		(a.order == "" || f.ordered) && (a.by == nil || f.Family == OfUniverse) && a.hasParam == (f.param != nil) && a.weighted == f.Weighted
}

// pick returns the function of a name that takes the arguments, or nil.
func pick(name string, a *arguments) *Function {
	for _, f := range functions[name] {
		if f.fits(a) {
			return f
		}
	}
	return nil
}
