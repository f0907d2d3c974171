package protocol

// MaxConstants is the maximum length of ScreenChange.Numbers, and of ScreenChange.Texts.
const MaxConstants = 1 << 14

var executeScreenLayout = layoutOf[ExecuteScreen]()

// ExecuteScreen runs a prepared screen. With Dates it is a backtest, and gets the same responses as
// a Backtest.
type ExecuteScreen struct {
	Handle       uint64 `wire:"handle"`
	ScreenChange `wire:",inline"`
}

// ScreenChange describes how an execution differs from the prepared screen. Whatever is not given
// stays as it was prepared, so the zero value changes nothing.
//
// Numbers and Texts replace the literals of the expressions in their order of appearance: first in
// the condition, then in the sort keys, the columns, and Among. A literal keeps its prepared value
// if its element is Missing or "", or if the list is too short. Arguments that configure a
// function instead of giving it a value do not count as literals. Examples are the span 8q, the
// decimals of round and the kind of a tag.
type ScreenChange struct {
	// In Numbers, 10% is 0.1, and a date is its number of days since 1970-01-01.
	Numbers []float64 `wire:"numbers,max=MaxConstants"`
	Texts   []string  `wire:"texts,max=MaxConstants"`
	At      Instant   `wire:"at"`
	KnownAt Instant   `wire:"known_at"`
	// Whose overrides Screen.Today: it chooses whether subjects have the attributes that they had
	// on the day of At, or the attributes that they have today.
	Whose  Universe      `wire:"universe_at"`
	Offset Optional[int] `wire:"offset"`
	Limit  Optional[int] `wire:"limit"`
	// Dates replaces At, and makes the execution a backtest.
	Dates []int64 `wire:"dates,max=MaxBacktestDates"`
	// Known selects which declarations the backtest sees at each date. It applies only with Dates.
	Known Knowledge `wire:"known"`
	// Lag is the number of days that KnownAtDate adds to each date. It applies only with Dates.
	Lag int `wire:"lag"`
	// Params replaces the parameters that it names. The other parameters stay as prepared.
	Params Params `wire:"params,feature=params"`
}

// Universe chooses the day from which an execution takes the subjects' attributes, topics and tags.
type Universe uint8

// These are the values of Universe.
const (
	// UniverseAsPrepared keeps the choice of the prepared screen.
	UniverseAsPrepared Universe = iota
	// UniverseOfDay uses the day of At.
	UniverseOfDay
	// UniverseOfToday uses today.
	UniverseOfToday
)

// Replies returns the number of responses to the execution. An error ends the responses early.
func (s *ScreenChange) Replies() int { return max(len(s.Dates), 1) }

// AppendTo appends the message.
func (e *ExecuteScreen) AppendTo(dst []byte) []byte { return executeScreenLayout.appendTo(dst, e) }

// Decode reads the message.
func (e *ExecuteScreen) Decode(payload []byte) error {
	return executeScreenLayout.decodeMessage(payload, e)
}
