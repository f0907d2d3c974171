package oracletest

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ScreenPreparer is a Target whose screens can be prepared.
type ScreenPreparer interface {
	Target
	Analyst
	PrepareScreen(q *protocol.Screen) (PreparedScreen, error)
}

// PreparedScreen is a screen that can be asked again and again.
type PreparedScreen interface {
	Execute(c *protocol.ScreenChange, r *protocol.ScreenResult) error
	Backtest(c *protocol.ScreenChange, r *protocol.ScreenResult, each func() error) error
	Close() error
}

// PreparingScreens returns a target that answers each screen and back-test by preparing another one
// of its shape, and executing that with the constants, dates and page that were asked for.
func PreparingScreens(target ScreenPreparer) Target { return &preparingScreens{target} }

type preparingScreens struct{ ScreenPreparer }

// Skips implements Selective, which the embedded interface would hide.
func (p *preparingScreens) Skips(w *protocol.Write) bool {
	return skips(p.ScreenPreparer, w)
}

// with prepares a screen of the shape of q for one use, which gets what makes it q again. Where
// that is refused the question itself must be: it may have another mistake besides.
func (p *preparingScreens) with(q *protocol.Screen, plain func() error, use func(s PreparedScreen, c *protocol.ScreenChange) error) error {
	bare, c := *q, protocol.ScreenChange{At: q.At, KnownAt: q.KnownAt, Whose: protocol.UniverseOfDay, Offset: protocol.Some(q.Offset), Limit: protocol.Some(q.Limit)}
	if q.Today {
		c.Whose = protocol.UniverseOfToday
	}
	bare.At, bare.KnownAt, bare.Today, bare.Offset, bare.Limit = protocol.Instant{}, protocol.Instant{}, !q.Today, 0, 0
	bare.Where = otherConstants(q.Where, &c)
	bare.Sort = append([]protocol.ScreenKey(nil), q.Sort...)
	for i := range bare.Sort {
		bare.Sort[i].Of = otherConstants(bare.Sort[i].Of, &c)
	}
	bare.Columns = append([]protocol.ScreenColumn(nil), q.Columns...)
	for i := range bare.Columns {
		if bare.Columns[i].As != "" {
			bare.Columns[i].Of = otherConstants(bare.Columns[i].Of, &c)
		}
	}
	bare.Among = otherConstants(q.Among, &c)
	s, err := p.PrepareScreen(&bare)
	if err != nil {
		return cmp.Or(plain(), err)
	}
	defer s.Close()
	return use(s, &c)
}

func (p *preparingScreens) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	return p.with(q, func() error { return p.ScreenPreparer.Screen(q, r) }, func(s PreparedScreen, c *protocol.ScreenChange) error { return s.Execute(c, r) })
}

func (p *preparingScreens) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	if len(q.Dates) == 0 || q.At.Given { // no execution says that
		return p.ScreenPreparer.Backtest(q, r, each)
	}
	return p.with(&q.Screen, func() error { return p.ScreenPreparer.Backtest(q, r, each) }, func(s PreparedScreen, c *protocol.ScreenChange) error {
		c.Dates, c.Known, c.Lag = q.Dates, q.Known, q.Lag
		return s.Backtest(c, r, each)
	})
}

// literals finds the literals in the expressions of randomscreen.go, behind what looks like one.
var literals = regexp.MustCompile("`[^`]*`" + `|tag\("[^"]*"\)|within \d+[dmqy]|\d+[dmqy]\b(, \d+\))?|date\("([-\d]+)"\)|"([^"]*)"|[\pL_][\pL\d_]*|\d+(\.\d+)?`)

// otherConstants returns an expression with other literals, and adds those that it had to c.
func otherConstants(text string, c *protocol.ScreenChange) string {
	return literals.ReplaceAllStringFunc(text, func(found string) string {
		switch {
		case strings.HasPrefix(found, "date("):
			c.Numbers = append(c.Numbers, float64(day(found[6:16])/protocol.SecondsPerDay))
			return `date("2001-02-03")`
		case found[0] == '"':
			c.Texts = append(c.Texts, found[1:len(found)-1])
			return `"another"`
		}
		if number, err := strconv.ParseFloat(found, 64); err == nil {
			c.Numbers = append(c.Numbers, number)
			if number == 0 { // A flow of any span may be compared with 0, but with no other number.
				return found
			}
			return "77"
		}
		return found
	})
}
