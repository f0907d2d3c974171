package expr

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// family is what a function looks at.
type family uint8

const (
	ofValues   family = iota // values of one report
	ofPeriods                // values of one subject at other times, or of another subject
	ofUniverse               // values of all subjects
)

// functionID names a function for the compiler, or for a reducer that serves several. Most
// functions need none.
type functionID uint8

const (
	_ functionID = iota
	fnMin
	fnMax
	fnAgo
	fnYoY
	fnQoQ
	fnCAGR
	fnSum
	fnMean
	fnStdev
	fnSQ
	fnTTM
	fnRank
	fnPct
	fnZscore
	fnCount
	fnQuantile
	fnNtile
	fnWinsorize
	fnCorr
	fnResidual
	fnEMA
	fnRMA
	fnCov
	fnStreak
	fnArgmax
	fnArgmin
	fnFY
	fnOf
	fnAhead
	fnWMA
	fnSmooth
	fnTrend
	fnRSquare
	fnMidPct
	fnAvedev
	fnStdevP
	fnSince
	fnLast
	fnCumsum
	fnChange
	fnCross
	fnEOM
	fnDemean
)

// function is a row of the table of functions (functions_table.go).
type function struct {
	id functionID

	// The signature.
	example  string // a call, from which the name is taken
	usage    string // for errors; default: the example
	min, max int    // arguments that are expressions; default 1
	weighted bool   // the second of them follows "weight ="
	param    *param // a number literal follows the first of them; the same for all functions of a name
	span     bool   // a span stands behind them
	counts   bool   // a whole number may stand at the end: decimals, or how many values must exist
	ordered  bool   // asc or desc may follow
	ties     bool   // "ties =" may follow

	// How it is computed: one of these, unless it only moves in time (clock.go).
	scalar     func(float64) float64                                 // of one number
	compile    func(c *compiler, n *node, at context) (value, error) // of other values
	reducer    *windowReducer                                        // of a window; it implies span and counts, except in cumsum
	sample     sampleReducer                                         // of the universe
	perSubject bool                                                  // the sample reducer has a result for each subject, and not for each group

	// The cost. That of a window follows from its span.
	slow  bool // the scalar takes about as long as looking up a report
	steps int  // of a function over time without a window: how many periods it reads

	display  displayRule
	spanless bool // the result does not scale with the arguments, so their spans raise no notice

	// Set by register.
	name   string
	family family
}

var (
	// functions has each function under its name. Several of one name are told apart by their
	// arguments: min(a, b) is of values, min(x, 8q) of periods and min(x) of the universe.
	functions = map[string][]*function{}
	// callNames are what may stand in front of a bracket.
	callNames []string
)

// The rows refer to the compiler, which refers to them, so no variable's initializer can hold them.
func init() {
	register(ofValues, valueFunctions())
	register(ofUniverse, universeFunctions())
	register(ofPeriods, periodFunctions())
	callNames = append(slices.Sorted(maps.Keys(functions)), "date", "tag")
}

// register adds the functions of a family, with their defaults.
func register(of family, rows []*function) {
	for _, f := range rows {
		f.family, f.name = of, f.example[:strings.IndexByte(f.example, '(')]
		if f.max == 0 {
			f.min = max(f.min, 1)
			f.max = f.min
		}
		if f.reducer != nil && f.id != fnCumsum {
			f.span, f.counts = true, true
		}
		if f.usage == "" && of == ofUniverse {
			f.usage = f.example + " or " + strings.TrimSuffix(f.example, ")") + `, by = tag("industry"))`
		}
		f.usage = cmp.Or(f.usage, f.example)
		if same := functions[f.name]; f.isWindow() && len(same) > 0 && !strings.Contains(same[0].usage, f.example) {
			same[0].usage += " over the universe, or " + f.usage + " over time" // errors show that of the first
		}
		functions[f.name] = append(functions[f.name], f)
	}
}

// isWindow reports whether the function reduces all steps of a span.
func (f *function) isWindow() bool { return f.span && f.counts }

// ofName is the function whose first argument is the key of a subject.
const ofName = "of"

// maxList bounds the arguments of min, max and coalesce; the nodes of a tree bound them earlier.
const maxList = maxNodes

// arguments are what stands in the brackets of a call.
type arguments struct {
	list    []*node
	span    Span
	last    bool // the span follows "last"
	every   Span
	subject string
	count   int
	counted bool
	order   string // asc, desc or ""
	by      *node
	ties    string // first, last or ""

	param    float64
	hasParam bool
	weighted bool
}

// fits reports whether a function takes the arguments.
func (f *function) fits(a *arguments) bool {
	return len(a.list) >= f.min && len(a.list) <= f.max && (a.span.N > 0) == f.span && (!a.counted || f.counts) &&
		(a.every.N == 0 && !a.last || f.isWindow()) && (a.ties == "" || f.ties) &&
		(a.order == "" || f.ordered) && (a.by == nil || f.family == ofUniverse) && a.hasParam == (f.param != nil) && a.weighted == f.weighted
}

// pick returns the function of a name that takes the arguments, or nil.
func pick(name string, a *arguments) *function {
	for _, f := range functions[name] {
		if f.fits(a) {
			return f
		}
	}
	return nil
}
