package expr

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
)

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
	// Function is the signature in package syntax that has the same example.
	*syntax.Function

	example string
	id      functionID

	// At most one of scalar, compile, reducer and sample computes the function. A function that
	// only moves in time has none of them (clock.go).

	// scalar computes a function of one number.
	scalar func(float64) float64
	// compile emits the instructions of any other function of plain values.
	compile func(c *compiler, n *node, ctx evalContext) (compiledValue, error)
	// reducer computes a function over a window.
	reducer *windowReducer
	// sample computes a function of the universe.
	sample sampleReducer
	// perSubject is true if sample has a result for each subject instead of for each group.
	perSubject bool

	// slow is true if scalar takes about as long as looking up a report.
	slow bool
	// steps is the number of periods that a function over time reads if it has no window. The cost
	// of a window follows from its span instead.
	steps int

	display displayRule
	// spanless is true if the result does not scale with the arguments, so that their spans cause
	// no notice.
	spanless bool
}

var (
	// functions holds the overloads of each function name.
	functions       = map[string][]*function{}
	implementations = map[*syntax.Function]*function{}
)

// init matches the rows of functions_table.go with their signatures. The rows and the compiler
// refer to each other, so a variable initializer would form an initialization cycle.
func init() {
	rows := slices.Concat(valueFunctions(), universeFunctions(), periodFunctions())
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
