package screen

import (
	"context"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Rows is a set of subjects whose formulas are evaluated at the same moment.
type Rows struct {
	model.Evaluation
	Subjects []uint32
}

// EvaluateRows computes the history of formulas: it does what Evaluate does for each element of
// all. The moments must ascend. dst receives the values of one moment after the other.
func (s *Service) EvaluateRows(ctx context.Context, view View, all []Rows, columns []int, dst []float64) error {
	return s.eachMoment(ctx, view, all, func(u *universe, rows *Rows) error {
		values := dst[:len(columns)*len(rows.Subjects)]
		dst = dst[len(values):]
		return u.evaluate(columns, rows.Subjects, values)
	})
}

// eachMoment calls visit for each moment, with an empty universe at that moment. In a daily table,
// consecutive moments with the same report types share a timeline. Other tables have a new report
// at each moment, so their moments have no work to share.
func (s *Service) eachMoment(ctx context.Context, view View, all []Rows, visit func(*universe, *Rows) error) error {
	for len(all) > 0 {
		n, types := 1, &all[0].Filter
		for n < len(all) && all[n].Filter.Ranked == types.Ranked && slices.Equal(all[n].Filter.Types, types.Types) {
			n++
		}
		if err := s.alongMoments(ctx, view, all[:n], visit); err != nil {
			return err
		}
		all = all[n:]
	}
	return nil
}

// alongMoments visits moments with the same report types, on one timeline.
func (s *Service) alongMoments(ctx context.Context, view View, all []Rows, visit func(*universe, *Rows) error) error {
	u, _ := s.openEvaluation(ctx, view, &all[0].Evaluation)
	defer s.release(u)
	dates := make([]pit.Date, len(all))
	for i := range all {
		e := &all[i]
		known := int64(series.Latest)
		if e.Filter.HasKnown {
			known = e.Filter.Known
		}
		dates[i] = pit.Date{At: e.At.Seconds, Known: min(known, limitOf(e.OthersKnown)), OwnKnown: known}
	}
	t := u.dates.beginTimeline(dates, len(all[0].Subjects))
	u.dates.manyDates = isDaily(u.Root, u.reader.Own)
	t.sparse = !u.dates.manyDates
	for i := range all {
		e := &all[i]
		t.moveTo(i)
		u.openAt(&e.Evaluation)
		if u.reader.Err() != nil {
			return u.reader.Err()
		}
		u.across.list = nil
		// The caller has already checked the total cost of all moments.
		u.budget.charged = 0
		if err := visit(u, e); err != nil {
			return err
		}
	}
	return nil
}

func isDaily(rt *model.Root, slot int) bool {
	return rt.Catalog().Table(slot).Cadence == protocol.CadenceDay
}
