package screen

import (
	"math"
	"strings"
	"testing"
)

// Each mean of four steps lowers a value that grows by 1 a step by 1.5. Without the memo, twelve
// nested windows would read 4^12 values.
func TestDeeplyNestedWindowsReadFewValues(t *testing.T) {
	const depth, steps, maxReads = 12, 40, 1_000
	for cadence, window := range map[Cadence]string{Daily: "4d", Quarterly: "4q"} {
		reads := 0
		var history []*Report
		for step := steps; step > 0; step-- {
			value := func(string) float64 {
				if reads++; reads > maxReads {
					t.Fatalf("windows of %s read more than %d values", window, maxReads)
				}
				return float64(step)
			}
			history = append(history, &Report{Value: value, Day: 91 * step, Series: Listed, Months: 3, Period: 24_000 + 3*step, YearEnd: 12})
		}
		stock := &Subject{History: func(string, Cut) []*Report { return history }}
		world := &World{Day: history[0].Day, Tables: map[string]map[string]string{"": {"x": "stock"}}, Cadences: map[string]Cadence{"": cadence}}

		nested := strings.Repeat("mean(", depth) + "x" + strings.Repeat(", "+window+")", depth)
		got := Evaluator{World: world}.Evaluate(nested, stock)
		if want := steps - 1.5*depth; got == nil || math.Abs(nearOf(got).Value-want) > 1e-9 {
			t.Errorf("windows of %s: got %v, want %v", window, got, want)
		}
	}
}
