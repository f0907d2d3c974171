package compare

import (
	"errors"
	"io"
	"testing"

	"github.com/kamaitachi/kamaitachi/bench"
)

// pausesOf returns a histogram with so many pauses of up to 0.5 ms, and of up to 5 ms.
func pausesOf(short, long float64) pauses { return pauses{{0.0005, short}, {0.005, short + long}} }

func TestAWatchSeesThePausesSinceItsFirstReading(t *testing.T) {
	w := pauseWatch{wanted: 4}
	for i, reading := range []pauses{pausesOf(7, 7), pausesOf(7, 7), pausesOf(10, 7), pausesOf(10, 8)} {
		if over := w.note(reading, nil); over != (i == 3) {
			t.Errorf("after reading %d the watch is over: %v", i, over)
		}
	}
	if seen, err := w.result(); err != nil || seen.count() != 4 || seen.longer(0.0005) != 1 {
		t.Errorf("it has seen %v, want 4 pauses of which one is long: %v", seen, err)
	}
}

func TestARoundWithoutAPauseGivesNoFigureOfPauses(t *testing.T) {
	w := pauseWatch{wanted: 1}
	for readings := range 3 {
		if _, err := w.result(); !errors.Is(err, errAbsent) {
			t.Errorf("after %d readings: %v, want that nothing is measured", readings, err)
		}
		w.note(pausesOf(7, 7), nil)
	}
	over := w.note(nil, io.ErrUnexpectedEOF)
	if _, err := w.result(); !over || !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("after a reading that failed the watch is over: %v, with %v", over, err)
	}
}

// pausedRounds returns a side with rounds of 20 pauses. Each of the first few has a long one.
func pausedRounds(rounds, long int) *entrant {
	e := &entrant{side: resident{}}
	for round := range rounds {
		s := &sample{Outcome: &bench.Outcome{}, pauses: pausesOf(20, 0)}
		if round < long {
			s.pauses = pausesOf(19, 1)
		}
		e.samples = append(e.samples, s)
	}
	return e
}

func TestPausesAreJudgedOverAllRoundsAndNotByTheirMedian(t *testing.T) {
	c := pausing(false)
	for _, one := range []struct {
		rounds, long int
		want         Verdict
	}{{5, 0, Met}, {5, 1, Met}, {5, 2, Failed}, {4, 0, NotMeasured}} {
		got := c.judge(&c.lines[0], map[string]*entrant{largeNode: pausedRounds(one.rounds, one.long)})
		if got.Verdict != one.want {
			t.Errorf("%+v: %v with %v", one, got.Verdict, got.Figure)
		}
	}
}

func TestFailedRequestsFailTheLineAlthoughPausesAreTooFew(t *testing.T) {
	c, e := pausing(false), pausedRounds(1, 0)
	e.samples[0].Failed = 1
	if got := c.judge(&c.lines[0], map[string]*entrant{largeNode: e}); got.Verdict != Failed {
		t.Errorf("the verdict is %v: %s", got.Verdict, got.Why)
	}
}

func TestPausesOfTwoBuildsAreComparedOverAllRounds(t *testing.T) {
	c := pausing(false).against(nil)
	got := c.judge(&c.lines[0], map[string]*entrant{largeNode: pausedRounds(5, 0), largeNode + otherSuffix: pausedRounds(5, 2)})
	if got.Figure.Median != 0.1 {
		t.Errorf("a p99 of 0.5 ms over one of 5 ms is %v", got.Figure)
	}
}
