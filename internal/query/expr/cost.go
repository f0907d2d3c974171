package expr

// The cost of an expression is the number of rows for which its nodes are evaluated, for one
// subject. It is estimated from the text alone, for a subject whose history is as long as the
// windows, so that a query can be rejected before it runs.
//
// Nested windows share their steps. In max(mean(x, 20d), 250d), the 250 means overlap, so x is
// evaluated at 269 steps and not at 5,000. A stepGrid tracks how the rows are laid out in time, in
// order to tell when they overlap. All distances are in daily reports, that is, in trading days.

// These constants are the limits and assumptions of the estimate.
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
	// avedev cannot slide, so it rereads each window. Rereading this many values costs as much as
	// evaluating one row.
	distancesPerRow = 2
)

// stepGrid models the rows of one subject for which a node is evaluated. The rows form sequences of
// evenly spaced steps, and different sequences share no steps. For x in max(mean(x, 20d), 250d),
// the grid is one sequence of 269 steps with the spacing 1.
type stepGrid struct {
	// copies is the number of sequences, and steps is the length of each sequence.
	copies, steps float64
	// spacing is the distance between two steps, in daily reports.
	spacing int
}

// oneRowGrid returns the grid outside all functions over time, where a subject is a single row.
func oneRowGrid() stepGrid { return stepGrid{copies: 1, steps: 1} }

// rows returns the number of rows in the grid.
func (s stepGrid) rows() float64 { return s.copies * s.steps }

// extent returns the distance between the first and the last step, in daily reports.
func (s stepGrid) extent() float64 { return (s.steps - 1) * float64(s.spacing) }

// monthDays is the approximate number of calendar days in a month.
const monthDays = 30

// spacing returns the distance between two reports of a table, in daily reports.
func (t Table) spacing() int {
	return []int{quarterMonths * reportsPerMonth, reportsPerMonth, 1}[t.fineness()]
}

// estimateSteps returns the distance between two steps of one window, in daily reports, and the
// number of its steps.
func (w *window) estimateSteps(clock Table) (distance, count int) {
	// A week of seven days has five daily reports.
	distance = w.walk.Reports + (w.walk.Days*5+6)/7 + w.walk.Months*reportsPerMonth
	count = w.walk.Count
	switch {
	case w.walk.Kind == MonthEnd:
		// eom sets Walk.Last too, but visits only one report.
	case w.fn == fnCumsum:
		distance = clock.spacing()
		count = historyReports / distance
	case w.walk.Last.N > 0 && !clock.Daily:
		// A window with "last" visits every report in its span. Assume about one report a month.
		distance = reportsPerMonth
		count = max(w.walk.Months, w.walk.Days/monthDays, w.walk.Last.N/monthDays, 1)
	case w.walk.Last.Unit == 'd':
		distance = 1
		count = w.walk.Last.N
	case w.walk.Kind == Dated:
		// A Dated walk stores the length of the whole window, and visits every report in it.
		count = distance
		distance = 1
	case w.fn == fnStreak && w.daily:
		count = dailyStreak
	case w.fn == fnStreak:
		count = periodStreak
	}
	return distance, count
}

// throughWindow returns the rows for which the arguments of a window are evaluated, if the window
// itself is evaluated for the rows of s. The context outer describes the rows of s.
func (s stepGrid) throughWindow(w *window, clock Table, outer stepContext) stepGrid {
	distance, count := w.estimateSteps(clock)
	// The grid starts has one row for each window, at its step 0. Only windows that start in the
	// same sequence can share steps, so a row that shares nothing becomes a sequence of its own.
	starts := s
	switch {
	case w.walk.Last.N > 0:
		// Each row counts from its own day.
		starts = stepGrid{copies: s.rows(), steps: 1}
	case w.walk.Kind == OtherSubject, outer.table == w.walk.Table && !w.walk.OtherFlows:
		// The walk keeps the time or the table of the rows, so the sequences stay as they are.
	case w.walk.Joins || w.walk.Aged:
		// The arguments depend on the row from which the walk starts, so each row has its own
		// steps.
		starts = stepGrid{copies: s.rows(), steps: 1}
	case !clock.Daily:
		// Rows share steps only if they see the same latest report of the clock.
		reportsSeen := min(s.steps, s.extent()/float64(clock.spacing())+1)
		starts = stepGrid{copies: s.copies * reportsSeen, steps: 1}
	}
	if count == 1 {
		return starts
	}
	// There are two upper bounds on the rows of one sequence. If its windows overlap, they at most
	// fill the range from the newest to the oldest step, at the greatest common divisor of the two
	// spacings. If they lie apart, each window has its own steps. The smaller bound applies.
	spacing := gcd(starts.spacing, distance)
	rowsIfShared := (starts.extent()+float64((count-1)*distance))/float64(spacing) + 1
	rowsIfApart := starts.steps * float64(count)
	if rowsIfApart < rowsIfShared {
		return stepGrid{copies: starts.rows(), steps: float64(count), spacing: distance}
	}
	return stepGrid{copies: starts.copies, steps: rowsIfShared, spacing: spacing}
}

func gcd(a, b int) int {
	for b != 0 {
		a, b = b, a%b
	}
	return a
}

// cost returns the cost of a node that is evaluated for the rows of a grid. For each outermost
// function over time, it also records the cost in c.costs, and in c.gains how much of it a sweep
// would save.
func (c *compiler) cost(n *node, ctx evalContext, grid stepGrid) (total float64, err error) {
	if n.op == opName {
		if i := c.namedItem(n); i >= 0 {
			outerItem := c.item
			c.item = i
			total, err = c.cost(c.items[i].Tree.root, ctx, grid)
			c.item = outerItem
			return total, err
		}
	}
	// periods is the number of times that a function without a window, such as yoy, reads its
	// argument.
	periods := 1
	outermost := false
	if n.callsOverTime() {
		periods = max(n.fn.steps, 1)
		outermost = !ctx.steps.active
		// An error of planCall is ignored here, because compiling reports that error or its cause.
		w, inner, err := c.planCall(n, ctx)
		if err == nil && !n.callsSQOrTTM() {
			if w.fn == fnAvedev {
				windowLength := oneRowGrid().throughWindow(w, c.clockOf(n), ctx.steps).rows()
				total = grid.rows() * windowLength / distancesPerRow
			}
			grid = grid.throughWindow(w, c.clockOf(n), ctx.steps)
			ctx = inner
		}
	}
	total += grid.rows()
	if grid.rows() > maxSteps {
		return 0, c.fail(n, ErrLimit, "found %.0f steps for each subject, expected at most %d", grid.rows(), maxSteps)
	}
	for _, arg := range n.args {
		argCost, err := c.cost(arg, ctx, grid)
		if err != nil {
			return 0, err
		}
		total += argCost
	}
	total *= float64(periods)
	if outermost {
		c.costs[n] = total
		// In a sweep, slidingDates dates share the cost of the window, and each date adds one row
		// for each node. The rest of the cost is saved.
		c.gains[n] += max(total-total/slidingDates-c.measure(n).nodes, 0)
	}
	return total, nil
}
