package screenoption

import (
	"fmt"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// SavedFields returns the fields of a saved screen in catalogs and exports, except its name.
func SavedFields(s *protocol.SavedScreen) []schema.Field {
	q, by := &s.Screen, &s.Screen.Selection
	matches := map[string]protocol.Match{"exact": protocol.MatchExact, "contains": protocol.MatchContains}
	fields := []schema.Field{
		{Key: "title", Value: &s.Title},
		{Key: "where", Value: &q.Where},
		{Key: "topic", Value: &q.Topic, Group: "universe"},
		{Key: "subjects", Value: &q.Subjects, Group: "universe"},
		{Key: "selection", Group: "universe", Value: []schema.Field{
			{Key: "id", Value: &by.Kind, Always: true},
			{Key: "topic", Value: &by.Topic, Always: true},
			{Key: "subject", Value: &by.Subject},
			{Key: "keyword", Value: &by.Keyword},
			{Key: "match", Value: word[protocol.Match]{value: &by.Match, choices: matches, implied: "contains"}},
		}},
		{Key: "universe_at", Value: word[bool]{value: &q.Today, choices: map[string]bool{"now": true}}},
	}
	for _, o := range All {
		fields = append(fields, schema.Field{Key: o.Name, Value: o.Field(q)})
	}
	return append(fields, []schema.Field{
		{Key: "columns", Value: &q.Columns},
		{Key: "sort", Value: &q.Sort},
		{Key: "top_per", Value: []schema.Field{{Key: "by", Value: &q.TopPer.By, Always: true}, {Key: "limit", Value: &q.TopPer.Limit, Always: true}}},
		{Key: "at", Value: At{s}},
		{Key: "known_at", Value: KnownAt{s}},
		{Key: "offset", Value: &q.Offset},
		{Key: "limit", Value: &q.Limit},
	}...)
}

// ColumnFields returns the fields of a column that has a name.
func ColumnFields(c *protocol.ScreenColumn) []schema.Field {
	return []schema.Field{{Key: "as", Value: &c.As}, {Key: "of", Value: &c.Of, Always: true}}
}

// SortFields returns the fields of a sort key.
func SortFields(k *protocol.ScreenKey) []schema.Field {
	return []schema.Field{{Key: "of", Value: &k.Of, Always: true}, {Key: "order", Value: orderOf(k)}}
}

func orderOf(k *protocol.ScreenKey) schema.Scalar {
	return word[protocol.Order]{value: &k.Order, choices: map[string]protocol.Order{"asc": protocol.Ascending, "desc": protocol.Descending}}
}

// word is a value that is written as one of a few words.
type word[T comparable] struct {
	value   *T
	choices map[string]T
	implied string // This word is accepted, but never written.
}

func (w word[T]) String() string {
	for text, value := range w.choices {
		if value == *w.value && text != w.implied {
			return text
		}
	}
	return ""
}

func (w word[T]) UnmarshalText(text []byte) (err error) {
	*w.value, err = schema.Choose(string(text), w.choices)
	return err
}

// At is the date of a saved screen, or the dates of a backtest. Formats write the latter as a list.
type At struct{ *protocol.SavedScreen }

// Texts returns the dates as requests and flags give them.
func (a At) Texts() (dates []string) {
	if a.Screen.At.Given {
		return []string{upperText(a.Screen.At.Seconds)}
	}
	for _, date := range a.Dates {
		dates = append(dates, upperText(date))
	}
	return dates
}

func (a At) String() string { return strings.Join(a.Texts(), ",") }

// UnmarshalText reads one date, or a range of month ends.
func (a At) UnmarshalText(text []byte) (err error) {
	if strings.Contains(string(text), "..") {
		a.Dates, err = times.Dates(string(text), 0)
		return err
	}
	seconds, err := times.AsOf(string(text))
	a.Screen.At = protocol.At(seconds)
	return err
}

// Add appends a date of a backtest.
func (a At) Add(text string) error {
	seconds, err := times.AsOf(text)
	a.Dates = append(a.Dates, seconds)
	return err
}

// KnownAt is known_at of a saved screen: a date, or a rule such as at+30d.
type KnownAt struct{ *protocol.SavedScreen }

func (k KnownAt) String() string {
	switch {
	case k.Screen.KnownAt.Given:
		return upperText(k.Screen.KnownAt.Seconds)
	case k.Known == protocol.KnownLatest:
		return "latest"
	case k.Lag != 0:
		return fmt.Sprintf("at%+dd", k.Lag)
	case k.Known == protocol.KnownAtDate:
		return "at"
	}
	return ""
}

// UnmarshalText implements schema.Scalar.
func (k KnownAt) UnmarshalText(text []byte) error {
	if known, lag, ok := protocol.ParseKnowledge(string(text)); ok {
		k.Known, k.Lag = known, lag
		return nil
	}
	seconds, err := times.AsOf(string(text))
	k.Screen.KnownAt = protocol.At(seconds)
	return err
}

// SpellKnowledge spells out the default of known_at if a screen has many dates, because stored
// screens have it spelled out, and an unchanged definition must compare equal with them.
func SpellKnowledge(s *protocol.SavedScreen) {
	if len(s.Dates) > 0 && !s.Screen.KnownAt.Given {
		s.Known = s.Known.For(&s.Screen)
	}
}

// upperText returns a text that times.AsOf reads as the given second.
func upperText(seconds int64) string {
	if seconds == protocol.DayStart(seconds)+protocol.SecondsPerDay-1 {
		return string(protocol.AppendDay(nil, seconds))
	}
	clock := seconds - protocol.DayStart(seconds)
	return fmt.Sprintf("%sT%02d:%02d:%02dZ", protocol.AppendDay(nil, seconds), clock/3600, clock/60%60, clock%60)
}
