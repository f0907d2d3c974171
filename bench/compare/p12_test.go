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

func TestPausesAreJudgedOverAllRoundsAndNotByTheirMedian(t *testing.T) {
	for long, want := range map[int]Verdict{0: Met, 1: Met, 2: Failed} {
		e := &entrant{side: resident{}}
		for round := range 5 {
			s := &sample{Outcome: &bench.Outcome{}, pauses: pausesOf(20, 0)}
			if round < long {
				s.pauses = pausesOf(19, 1)
			}
			e.samples = append(e.samples, s)
		}
		c := pausing(false)
		if got := c.judge(&c.lines[0], map[string]*entrant{largeNode: e}); got.Verdict != want {
			t.Errorf("%d long pauses of 100: %v with %v, want %v", long, got.Verdict, got.Figure, want)
		}
	}
}
