package protocol

// MaxConstants is the greatest number of constants that an execution of a screen replaces.
const MaxConstants = 1 << 14

var executeScreenLayout = layoutOf[ExecuteScreen]()

// ExecuteScreen asks a prepared screen again. With dates it is a back-test, and is answered as a
// Backtest is.
type ExecuteScreen struct {
	Handle       uint64 `wire:"handle"`
	ScreenChange `wire:",inline"`
}

// ScreenChange is how an execution differs from the screen that was prepared. What is not given is
// as prepared, so the zero value changes nothing.
//
// Numbers and Texts replace the literals of the expressions, in the order in which these stand: in
// the condition, then in the sort keys, then in the columns, then in Among. Those behind their
// ends, Missing and "" stay as prepared. What is part of a function (8q, the decimals of round, the
// kind of a tag) is no literal.
type ScreenChange struct {
	Numbers []float64     `wire:"numbers,max=MaxConstants"` // 10% is 0.1; a date is its days since 1970-01-01
	Texts   []string      `wire:"texts,max=MaxConstants"`
	At      Instant       `wire:"at"`
	KnownAt Instant       `wire:"known_at"`
	Whose   Universe      `wire:"universe_at"`
	Offset  Optional[int] `wire:"offset"`
	Limit   Optional[int] `wire:"limit"`
	Dates   []int64       `wire:"dates,max=MaxBacktestDates"` // of a back-test, in place of At
	Known   Knowledge     `wire:"known"`                      // with Dates, as in Backtest
	Lag     int           `wire:"lag"`
	Params  Params        `wire:"params,feature=params"` // the others stay as prepared
}

// Universe says whose attributes of subjects, topics and tags count in an execution.
type Universe uint8

// The kinds.
const (
	UniverseAsPrepared Universe = iota
	UniverseOfDay               // those of the day of At
	UniverseOfToday
)

// Replies returns how many replies answer the execution, unless one of them is an error.
func (s *ScreenChange) Replies() int { return max(len(s.Dates), 1) }

// Screen returns a screen with the change, but for its constants.
func (s *ScreenChange) Screen(q Screen) Screen {
	if s.At.Given {
		q.At = s.At
	}
	if s.KnownAt.Given {
		q.KnownAt = s.KnownAt
	}
	if s.Whose != UniverseAsPrepared {
		q.Today = s.Whose == UniverseOfToday
	}
	if s.Params != "" {
		q.withDefaults(s.Params)
	}
	q.Offset, q.Limit = s.Offset.Or(q.Offset), s.Limit.Or(q.Limit)
	return q
}

// Backtest returns a screen at the dates of the change, but for its constants.
func (s *ScreenChange) Backtest(q Screen) Backtest {
	b := Backtest{Screen: s.Screen(q), Dates: s.Dates, Known: s.Known, Lag: s.Lag}
	b.At = s.At
	return b
}

// AppendTo appends the message.
func (e *ExecuteScreen) AppendTo(dst []byte) []byte { return executeScreenLayout.appendTo(dst, e) }

// Decode reads the message.
func (e *ExecuteScreen) Decode(payload []byte) error {
	return executeScreenLayout.decodeMessage(payload, e)
}
