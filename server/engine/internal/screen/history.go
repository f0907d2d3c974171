package screen

import (
	"context"
	"iter"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// A request for a subject's series may include formulas. The history of a formula gives, for each
// report, the value that a screen would have seen at the moment of that report. The caller groups
// the rows of its response by their moments. The days of a daily table are usually computed in one
// pass for each subject (history_days.go). Otherwise this file evaluates the formulas at one moment
// after the other, on a timeline (timeline.go), so that windows still slide.

// Rows describes the rows of a history that have the same moment. There is one row for each element
// of Subjects.
type Rows struct {
	asof.Evaluation
	Subjects []uint32
}

// EvaluateRows computes the history of the formulas in columns. The moments must ascend. dst
// receives the values of one moment after the other, each laid out as by Evaluate.
func (s *Service) EvaluateRows(ctx context.Context, view View, moments []Rows, columns []int, dst []float64) error {
	for group := range similarMoments(moments) {
		rows := 0
		for i := range group {
			rows += len(group[i].Subjects)
		}
		if err := s.evaluateSimilar(ctx, view, group, columns, dst[:rows*len(columns)]); err != nil {
			return err
		}
		dst = dst[rows*len(columns):]
	}
	return nil
}

// evaluateSimilar does the work of EvaluateRows for one group of similarMoments.
func (s *Service) evaluateSimilar(ctx context.Context, view View, moments []Rows, columns []int, dst []float64) error {
	u, _ := s.openEvaluation(ctx, view, &moments[0].Evaluation)
	defer s.release(u)
	if pass := newDayPass(u, moments, columns); pass != nil {
		s.switches.NoteUse(caches.DayPasses)
		return pass.evaluate(dst)
	}
	return u.alongMoments(moments, func(u *universe, rows *Rows) error {
		values := dst[:len(columns)*len(rows.Subjects)]
		dst = dst[len(values):]
		return u.evaluate(columns, rows.Subjects, values)
	})
}

// eachMoment calls visit for each moment, with an empty universe at that moment.
func (s *Service) eachMoment(ctx context.Context, view View, moments []Rows, visit func(*universe, *Rows) error) error {
	for group := range similarMoments(moments) {
		u, _ := s.openEvaluation(ctx, view, &group[0].Evaluation)
		err := u.alongMoments(group, visit)
		s.release(u)
		if err != nil {
			return err
		}
	}
	return nil
}

// similarMoments divides moments wherever the report types or the share basis change, because only
// moments that agree on them can share work.
func similarMoments(moments []Rows) iter.Seq[[]Rows] {
	return func(yield func([]Rows) bool) {
		for rest := moments; len(rest) > 0; {
			n := 1
			for n < len(rest) && areSimilar(&rest[0], &rest[n]) {
				n++
			}
			if !yield(rest[:n]) {
				return
			}
			rest = rest[n:]
		}
	}
}

// areSimilar reports whether two moments have the same report types and the same share basis.
func areSimilar(a, b *Rows) bool {
	sameTypes := a.Types.Ranked == b.Types.Ranked && slices.Equal(a.Types.Types, b.Types.Types)
	return sameTypes && a.Moment.Shares() == b.Moment.Shares()
}

// datesOf returns the limits of some moments.
func datesOf(moments []Rows) []asof.Date {
	dates := make([]asof.Date, len(moments))
	for i := range moments {
		dates[i] = moments[i].Moment.Date()
	}
	return dates
}

// alongMoments calls visit at each of a group of similarMoments, on one timeline. The universe must
// be open at the first moment.
func (u *universe) alongMoments(moments []Rows, visit func(*universe, *Rows) error) error {
	t := u.dates.beginTimeline(datesOf(moments), len(moments[0].Subjects))
	// Only the moments of a daily table have work to share. Other tables have a new report at each
	// moment, so their timeline is sparse: it computes each moment on its own, as a single screen
	// would.
	u.dates.manyDates = isDaily(u.Root, u.reader.Own())
	t.sparse = !u.dates.manyDates
	for i := range moments {
		e := &moments[i]
		t.moveTo(i)
		u.openAt(&e.Evaluation)
		if u.reader.Err() != nil {
			return u.reader.Err()
		}
		// Forget the formula values of the previous moment.
		u.across.list = nil
		// The caller has already checked the total cost of all moments, so do not add it up again.
		u.budget.charged = 0
		if err := visit(u, e); err != nil {
			return err
		}
	}
	return nil
}

// isDaily reports whether the table in a slot has daily reports.
func isDaily(rt *model.Root, slot int) bool {
	return rt.Catalog().Table(slot).Cadence == protocol.CadenceDay
}
