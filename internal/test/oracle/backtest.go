package oracle

import "github.com/kamaitachi/kamaitachi/protocol"

// Backtest answers a back-test: at each date what the single screen says.
func (m *Model) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	return eachDate(q, func(single *protocol.Screen) error {
		if err := m.Screen(single, r); err != nil {
			return err
		}
		return each()
	})
}

// eachDate checks the dates of a back-test, and calls visit with the screen of each.
func eachDate(q *protocol.Backtest, visit func(single *protocol.Screen) error) error {
	var c check
	c.badIf(q.At.Given, "at beside dates")
	c.badIf(len(q.Dates) == 0, "no dates")
	c.badIf(q.Known > 3 || q.Known == protocol.KnownByDay && !q.KnownAt.Given, "known_at is missing")
	c.badIf(q.Lag < -protocol.MaxLag || q.Lag > protocol.MaxLag, "lag %d", q.Lag)
	if err := c.err(); err != nil {
		return err
	}
	for _, date := range q.Dates {
		single := q.Screen
		single.At = protocol.At(date)
		if q.Known == protocol.KnownAtDate {
			single.KnownAt = protocol.At(date + 86_400*int64(q.Lag))
		}
		if q.Known == protocol.KnownLatest {
			single.KnownAt = protocol.At(protocol.MaxTime)
		}
		if err := visit(&single); err != nil {
			return err
		}
	}
	return nil
}
