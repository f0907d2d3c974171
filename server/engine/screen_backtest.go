package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Backtest answers a screen at each date of q, one after the other, into result, and calls each
// after every one. It ends with the first error of each. The expressions are parsed and compiled
// once. All dates show one moment, unless a write has replaced history on disk meanwhile that they
// need: Applied tells.
func (r Reader) Backtest(ctx context.Context, q *protocol.Backtest, result *protocol.ScreenResult, each func() error) error {
	done := 0
	return r.screening(ctx, func(s *screening) error {
		if err := checkBacktest(q); err != nil {
			return err
		}
		return s.backtest(q, &done, result, each)
	})
}

// checkBacktest refuses a back-test that does not say its dates, or what is known at them.
func checkBacktest(q *protocol.Backtest) error {
	switch {
	case q.At.Given:
		return badRequest("at: not allowed in a back-test; use dates")
	case len(q.Dates) == 0:
		return badRequest("dates: at least one is required")
	case q.Known == protocol.KnownUnsaid || q.Known > protocol.KnownLatest || q.Known == protocol.KnownByDay && !q.KnownAt.Given:
		return badRequest(`known_at: required in a back-test: "at", "at+30d", a day, or "latest", which looks ahead`)
	case q.Lag < 0 || q.Lag > protocol.MaxLag:
		return badRequest("known_at: found %d days after the date, expected 0 to %d", q.Lag, protocol.MaxLag)
	}
	return nil
}

// backtest answers the dates from done on, which it counts.
func (s *screening) backtest(q *protocol.Backtest, done *int, r *protocol.ScreenResult, each func() error) (err error) {
	if s.page.Offset, s.page.Limit, err = checkPage(q.Offset, q.Limit, protocol.DefaultLimit, protocol.MaxLimit); err != nil {
		return err
	}
	first := q.Single(*done)
	names, err := s.open(&first)
	if err != nil {
		return err
	}
	group, p, err := s.compile(&first, names, len(q.Dates))
	if err != nil {
		return err
	}
	m := p.machines.Get().(*screenMachines)
	defer p.machines.Put(m)
	largest := s.size()
	s.sc.waited = true // a view of each date would take more memory than there is for views
	for ahead := *done; *done < len(q.Dates); *done++ {
		if *done == ahead {
			ahead += s.computeAhead(q, *done, p)
		}
		single := q.Single(*done)
		if _, err := s.open(&single); err != nil {
			return err
		}
		if s.size() > largest { // the pool had fewer subjects at the first date
			largest = s.size()
			if err := s.sc.engine.checkScreen(p, largest, len(q.Dates)); err != nil {
				return err
			}
		}
		r.Reset()
		if err := s.run(&single, p, m, group, r); err != nil {
			return err
		}
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}
