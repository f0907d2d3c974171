package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

// Package syntax declares the signature of each function, and functions_table.go lists the
// implementations. This file defines the type of an implementation, joins the two lists, and has
// the predicates with which the compiler recognizes calls.

// functionID identifies a function that needs special treatment in the compiler, or in a reducer
// that serves several functions. Other functions have the id 0.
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

// function is the implementation of a function: a row of functions_table.go.
type function struct {
	// Function is the signature, which init fills in.
	*syntax.Function

	// example is a sample call such as "sum(x, 8q)". It identifies the signature, because one name
	// can have several signatures.
	example string
	id      functionID

	// At most one of the fields scalar, compile, reducer and sample is set, and computes the
	// function. A function that only reads its argument at other reports, such as ago or yoy, has
	// none of them. See compileOverTime.

	// scalar computes a function of one number.
	scalar func(float64) float64
	// compile emits the instructions of any other function whose arguments come from one row.
	compile func(c *compiler, n *node, ctx evalContext) (compiledValue, error)
	// reducer computes a function over a window.
	reducer *windowReducer
	// sample computes a function of the universe.
	sample sampleReducer
	// perSubject is true if a function of the universe has a result for each subject, as rank does,
	// instead of for each group, as mean does.
	perSubject bool

	// slow is true if the scalar function takes about as long as looking up a report.
	slow bool
	// steps is the number of reports that a function over time reads if it has no window: 1 for
	// ago, 2 for yoy, and up to 7 for ttm. It multiplies the cost. It is 0 for a function with a
	// window, whose cost follows from its span.
	steps int

	// display says how the results are shown.
	display displayRule
	// scaleFree is true if the result does not scale with the arguments, as a growth rate does not.
	// It then does not matter whether an argument covers 3 or 12 months, so subjects may be
	// compared by the result (spans.go).
	scaleFree bool
}

var (
	// functions holds the overloads of each function name.
	functions = map[string][]*function{}
	// implementations maps each signature to its row of functions_table.go.
	implementations = map[*syntax.Function]*function{}
)

// init matches the rows of functions_table.go with their signatures. The rows and the compiler
// refer to each other, so a variable initializer would form an initialization cycle.
func init() {
	rows := slices.Concat(valueFunctions(), universeFunctions(), overTimeFunctions())
	for _, signature := range syntax.Functions() {
		i := slices.IndexFunc(rows, func(f *function) bool { return f.example == signature.Example })
		if i < 0 {
			panic("expr: functions_table.go lacks " + signature.Example)
		}
		rows[i].Function = signature
		implementations[signature] = rows[i]
		functions[signature.Name] = append(functions[signature.Name], rows[i])
	}
}

// functionOf returns the overload of a name in a family, which must exist.
func functionOf(name string, family syntax.Family) *function {
	overloads := functions[name]
	return overloads[slices.IndexFunc(overloads, func(f *function) bool { return f.Family == family })]
}

// comparesTwoSteps reports whether the function compares step 0 with one earlier step, as yoy, qoq,
// cagr, change and cross do.
func (f *function) comparesTwoSteps() bool { return f.steps == 2 }

// callsFunction reports whether a node is a call to the function with the given id.
func (n *node) callsFunction(id functionID) bool { return n.op == opCall && n.fn.id == id }

// callsOverTime reports whether a node is a call to a function over time or to of().
func (n *node) callsOverTime() bool { return n.op == opCall && n.fn.Family == syntax.OfPeriods }

// callsSQOrTTM reports whether a node is a call to sq or ttm. Unlike other functions over time,
// these two need no walk, because the Source computes them (flows.go).
func (n *node) callsSQOrTTM() bool { return n.callsFunction(fnSQ) || n.callsFunction(fnTTM) }
