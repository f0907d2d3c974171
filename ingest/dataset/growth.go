package dataset

import "math"

// Growth counts how an income moves between the reports of one fiscal year, which shows whether
// it is year to date.
type Growth struct {
	Steps      int // pairs of successive reports with a positive income
	Cumulative int // the steps that are closer to a year-to-date total than to a constant
	Falling    int // the steps in which the income falls, as a total does only if it is restated
}

// ShowsYearToDate reports whether most steps are cumulative, and hardly any falls. Seasons make
// some steps of year-to-date values small, but they make many steps of single quarters fall.
func (g Growth) ShowsYearToDate() bool { return 2*g.Cumulative > g.Steps && 10*g.Falling <= g.Steps }

// Add counts the steps of one year, whose missing quarters are 0.
func (g *Growth) Add(incomes [4]float64) {
	previous, earlier := -1, 0.0 // the last quarter with an income, and that income
	for quarter, income := range incomes {
		if income == 0 {
			continue
		}
		if previous >= 0 {
			g.Steps++
			// The geometric mean of no growth and of growth in proportion to the months.
			if income/earlier > math.Sqrt(float64(quarter+1)/float64(previous+1)) {
				g.Cumulative++
			} else if income < earlier {
				g.Falling++
			}
		}
		previous, earlier = quarter, income
	}
}
