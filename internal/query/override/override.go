// Package override applies the values of one request to a screen that is used many times: a
// prepared screen or a saved screen.
package override

import (
	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Params merges the given parameters into s.Params. The screen's own values serve as defaults, and
// are dropped unless an expression uses them.
func Params(s *protocol.Screen, given protocol.Params) {
	s.Params = protocol.Params(lex.MergeParams(string(s.Params), string(given), protocol.Expressions(s)))
}

// UsedParams returns the parameters of a request that its expressions use. A request that has lost
// some expressions needs it, because unused parameters are rejected.
func UsedParams(q protocol.Screening) protocol.Params {
	const noOverrides = ""
	return protocol.Params(lex.MergeParams(string(q.Question().Params), noOverrides, protocol.Expressions(q)))
}

// Screen returns a prepared screen with the change of an execution, except for Numbers and Texts.
func Screen(q protocol.Screen, change *protocol.ScreenChange) protocol.Screen {
	if change.At.Given {
		q.At = change.At
	}
	if change.KnownAt.Given {
		q.KnownAt = change.KnownAt
	}
	if change.Whose != protocol.UniverseAsPrepared {
		q.Today = change.Whose == protocol.UniverseOfToday
	}
	if change.Params != "" {
		Params(&q, change.Params)
	}
	q.Offset = change.Offset.Or(q.Offset)
	q.Limit = change.Limit.Or(q.Limit)
	return q
}

// Backtest returns the backtest of a prepared screen at the dates of a change. Like Screen, it does
// not apply Numbers and Texts.
func Backtest(q protocol.Screen, change *protocol.ScreenChange) protocol.Backtest {
	b := protocol.Backtest{Screen: Screen(q, change), Dates: change.Dates, Known: change.Known, Lag: change.Lag}
	// A backtest must leave At unset, so drop the prepared At. If the change itself gives both At
	// and Dates, its At is kept, and makes the backtest invalid.
	b.At = change.At
	return b
}
