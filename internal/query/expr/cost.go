package expr

import "github.com/kamaitachi/kamaitachi/internal/base/syntax"

// The cost of an expression is the number of rows for which its nodes are evaluated. It is
// estimated from the text alone, for a subject whose history is as long as the windows.
const (
	// maxSteps limits the steps of one function for one subject, because they are all in memory at
	// once.
	maxSteps = 1 << 20
	// reportsPerMonth is the assumed number of reports in one month of a daily table.
	reportsPerMonth = 21
	// The length of a streak depends on the data. Its cost assumes these numbers of steps.
	dailyStreak, periodStreak = 256, 40
	// cumsum reads the whole history, which counts as ten years.
	historyReports = 10 * yearMonths * reportsPerMonth
	// avedev cannot slide, so it rereads each window. This many values of a window count as one
	// row.
	distancesPerRow = 2
)

// stepGrid models the rows of one subject for which a node is evaluated. The rows form a number of
// copies of a sequence of evenly spaced steps.
type stepGrid struct {
	copies, steps float64
	// spacing is the distance between two steps, in daily reports.
	spacing int
}

func (s stepGrid) rows() float64 { return s.copies * s.steps }

// extent returns the distance between the first and the last step, in daily reports.
func (s stepGrid) extent() float64 { return (s.steps - 1) * float64(s.spacing) }

const monthDays = 30

// spacing returns the distance between two reports of a table, in daily reports.
func (t Table) spacing() int {
	return []int{quarterMonths * reportsPerMonth, reportsPerMonth, 1}[t.fineness()]
}

// throughWindow returns the rows for which the arguments of a window are evaluated, if the window
// itself is evaluated for the rows of s.
func (s stepGrid) throughWindow(w *window, clock Table, from stepContext) stepGrid {
	// Find the distance between the steps of one window, and their number. A week has five daily
	// reports.
	step := w.walk.Reports + w.walk.Days*5/7 + w.walk.Months*reportsPerMonth
	count := w.walk.Count
	switch {
	case w.walk.Kind == MonthEnd:
	case w.fn == fnCumsum:
		step = clock.spacing()
		count = historyReports / step
	case w.walk.Last.N > 0 && !clock.Daily:
		// Assume about one report a month.
		step, count = reportsPerMonth, max(w.walk.Months, w.walk.Days/monthDays, w.walk.Last.N/monthDays, 1)
	case w.walk.Last.Unit == 'd':
		step, count = 1, w.walk.Last.N
	case w.walk.Kind == Dated:
		step, count = 1, step
	case w.fn == fnStreak && w.daily:
		count = dailyStreak
	case w.fn == fnStreak:
		count = periodStreak
	}
	// Find out which rows of s can share steps.
	switch {
	case w.walk.Last.N > 0:
		// Each row counts from its own day.
		s = stepGrid{copies: s.rows(), steps: 1}
	case w.walk.Kind == OtherSubject, from.table == w.walk.Table && !w.walk.OtherFlows:
	case w.walk.Joins || w.walk.Aged:
		// Each row has its own steps.
		s = stepGrid{copies: s.rows(), steps: 1}
	case !clock.Daily:
		// Rows share steps only if they see the same latest report of the clock.
		s = stepGrid{copies: s.copies * min(s.steps, s.extent()/float64(clock.spacing())+1), steps: 1}
	}
	if count == 1 {
		return s
	}
	// The windows either overlap on a common grid, or lie apart. The smaller number of rows
	// applies.
	spacing := gcd(s.spacing, step)
	shared := (s.extent()+float64((count-1)*step))/float64(spacing) + 1
	if apart := s.steps * float64(count); apart < shared {
		return stepGrid{copies: s.rows(), steps: float64(count), spacing: step}
	}
	return stepGrid{copies: s.copies, steps: shared, spacing: spacing}
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// cost returns the cost of a node that is evaluated for the rows of a grid.
func (c *compiler) cost(n *node, ctx evalContext, g stepGrid) (total float64, err error) {
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 {
			before := c.item
			c.item = i
			total, err = c.cost(c.items[i].Tree.root, ctx, g)
			c.item = before
			return total, err
		}
	}
	periods, outermost := 1, false
	if n.op == opCall && n.fn.Family == syntax.OfPeriods {
		periods, outermost = max(n.fn.steps, 1), !ctx.steps.active
		// An error of planCall is ignored here, because compiling reports that error or its cause.
		if w, inner, err := c.planCall(n, ctx); err == nil && n.fn.id != fnSQ && n.fn.id != fnTTM {
			if w.fn == fnAvedev {
				windowLength := stepGrid{copies: 1, steps: 1}.throughWindow(w, c.clockOf(n), ctx.steps).rows()
				total = g.rows() * windowLength / distancesPerRow
			}
			g = g.throughWindow(w, c.clockOf(n), ctx.steps)
			ctx = inner
		}
	}
	total += g.rows()
	if g.rows() > maxSteps {
		return 0, c.fail(n, ErrLimit, "found %.0f steps for each subject, expected at most %d", g.rows(), maxSteps)
	}
	for _, arg := range n.args {
		argCost, err := c.cost(arg, ctx, g)
		if err != nil {
			return 0, err
		}
		total += argCost
	}
	total *= float64(periods)
	if outermost {
		c.costs[n] = total
		c.gains[n] += max(total-total/slidingDates-c.measure(n).nodes, 0)
	}
	return total, nil
}
