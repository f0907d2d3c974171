package screen

// The limit of docs/reference/expressions.md, and the counts of docs/reference/queries.md, Cost.
const (
	maxSteps    = 1 << 20
	monthSteps  = 21
	streakSteps = 256
	cumsumSteps = 10 * 12 * monthSteps
)

// MayExceedSteps reports whether an expression exceeds the limit of steps if all its clocks are
// daily and no nested windows share steps. The manual does not define exactly which steps are
// shared, so a node may accept or reject such an expression. Named columns are not expanded.
func (e *Expression) MayExceedSteps() bool { return e.root.nestedSteps() > maxSteps }

func (t *term) nestedSteps() float64 {
	inner := 1.0
	for _, arg := range t.args {
		inner = max(inner, arg.nestedSteps())
	}
	return inner * float64(t.dailySteps())
}

// dailySteps returns the maximum number of steps of one function.
func (t *term) dailySteps() int {
	switch {
	case t.what == "streak":
		return streakSteps
	case t.what == "cumsum":
		return cumsumSteps
	case !t.isWindow():
		return 1
	}
	steps := max(t.span.n, t.span.months()*monthSteps)
	if t.span.unit == "w" {
		steps *= 7
	}
	if t.what == "ema" || t.what == "rma" {
		steps *= 10
	}
	return steps
}
