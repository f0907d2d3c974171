package dataframe

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// definitions are the formulas and saved screens of a table in JSON. GET /api/v1/tables and the
// description of an export share this form, and POST /api/v1/tables accepts it.
type definitions struct {
	Formulas []describedFormula `json:"formulas,omitempty"`
	Screens  []describedScreen  `json:"screens,omitempty"`
}

type describedFormula struct {
	ID         string `json:"id"`
	Expression string `json:"expression"`
	Title      string `json:"title,omitempty"`
	Unit       string `json:"unit,omitempty"`
	Format     string `json:"format,omitempty"`
	Topic      string `json:"topic,omitempty"`
	Delete     bool   `json:"-"`
	Fresh      string `json:"fresh,omitempty"`
}

// describedScreen is a name and a title with the body of POST /api/v1/screen.
type describedScreen struct {
	beforeOptions
	options protocol.Screen // for the fields of screenoption.All
	afterOptions
}

// MarshalJSON implements json.Marshaler.
func (d describedScreen) MarshalJSON() ([]byte, error) {
	text := bytes.TrimSuffix(marshal(d.beforeOptions), []byte("}"))
	for _, o := range screenoption.All {
		if o.Text(&d.options) != "" {
			text = fmt.Appendf(text, ",%q:%s", o.Name, marshal(o.Field(&d.options)))
		}
	}
	rest := marshal(d.afterOptions)[1:]
	if len(rest) > 1 {
		text = append(text, ',')
	}
	return append(text, rest...), nil
}

// UnmarshalJSON implements json.Unmarshaler. It rejects unknown fields.
func (d *describedScreen) UnmarshalJSON(text []byte) error {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	for name, value := range fields {
		if i := slices.IndexFunc(screenoption.All, func(o screenoption.Option) bool { return strings.EqualFold(o.Name, name) }); i >= 0 {
			if err := json.Unmarshal(value, screenoption.All[i].Field(&d.options)); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			delete(fields, name)
		}
	}
	type plain describedScreen // without these methods
	rest := json.NewDecoder(bytes.NewReader(marshal(fields)))
	rest.DisallowUnknownFields()
	return rest.Decode((*plain)(d))
}

type beforeOptions struct {
	Name     string `json:"name"`
	Title    string `json:"title,omitempty"`
	Where    string `json:"where,omitempty"`
	Universe struct {
		Topic     string             `json:"topic,omitempty"`
		Subjects  []string           `json:"subjects,omitempty"`
		Selection describedSelection `json:"selection,omitzero"`
	} `json:"universe,omitzero"`
	UniverseAt string `json:"universe_at,omitempty"`
}

type afterOptions struct {
	Columns []describedColumn `json:"columns,omitempty"`
	Sort    []describedKey    `json:"sort,omitempty"`
	TopPer  describedTopPer   `json:"top_per,omitzero"`
	At      any               `json:"at,omitempty"` // a text, or a list of them
	KnownAt string            `json:"known_at,omitempty"`
	Offset  int               `json:"offset,omitempty"`
	Limit   int               `json:"limit,omitempty"`
}

type describedSelection struct {
	Kind    string `json:"id"`
	Topic   string `json:"topic"`
	Subject string `json:"subject,omitempty"`
	Keyword string `json:"keyword,omitempty"`
	Match   string `json:"match,omitempty"`
}

type describedKey struct {
	Of    string `json:"of"`
	Order string `json:"order"`
}

type describedTopPer struct {
	By    string `json:"by"`
	Limit int    `json:"limit"`
}

// describedColumn is a name, or an object with a name and an expression.
type describedColumn protocol.ScreenColumn

type namedColumn struct {
	As string `json:"as"`
	Of string `json:"of"`
}

// MarshalJSON implements json.Marshaler.
func (d describedColumn) MarshalJSON() ([]byte, error) {
	if d.As == "" {
		return marshal(d.Of), nil
	}
	return marshal(namedColumn(d)), nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (d *describedColumn) UnmarshalJSON(text []byte) error {
	if bytes.HasPrefix(text, []byte(`"`)) {
		return json.Unmarshal(text, &d.Of)
	}
	return json.Unmarshal(text, (*namedColumn)(d))
}

// marshal encodes a value that consists of texts and integers. Unlike json.Marshal it leaves the
// operators < and > readable.
func marshal(v any) []byte {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic("BUG: cannot encode strings as JSON: " + err.Error())
	}
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

// AppendDefinitions appends the fields formulas and screens, each after a comma, if the table has
// any.
func AppendDefinitions(dst []byte, t *protocol.Table) []byte {
	if len(t.Formulas)+len(t.Screens) == 0 {
		return dst
	}
	object := marshal(definitionsOf(t))
	return append(append(dst, ','), object[1:len(object)-1]...)
}

func definitionsOf(t *protocol.Table) (d definitions) {
	for _, f := range t.Formulas {
		d.Formulas = append(d.Formulas, describedFormula(f))
	}
	for i := range t.Screens {
		d.Screens = append(d.Screens, describeScreen(&t.Screens[i]))
	}
	return d
}

func describeScreen(s *protocol.SavedScreen) describedScreen {
	q := &s.Screen
	d := describedScreen{beforeOptions{Name: s.Name, Title: s.Title, Where: q.Where}, *q,
		afterOptions{TopPer: describedTopPer(q.TopPer), KnownAt: KnownAtText(s), Offset: q.Offset, Limit: q.Limit}}
	d.Universe.Topic, d.Universe.Subjects = q.Topic, q.Subjects
	by := &q.Selection
	d.Universe.Selection = describedSelection{Kind: by.Kind, Topic: by.Topic, Subject: by.Subject, Keyword: by.Keyword}
	if by.Match == protocol.MatchExact {
		d.Universe.Selection.Match = "exact"
	}
	if q.Today {
		d.UniverseAt = "now"
	}
	for _, c := range q.Columns {
		d.Columns = append(d.Columns, describedColumn(c))
	}
	for _, key := range q.Sort {
		d.Sort = append(d.Sort, describedKey{key.Of, OrderText(key.Order)})
	}
	if dates := AtTexts(s); q.At.Given {
		d.At = dates[0]
	} else if len(dates) > 0 {
		d.At = dates
	}
	return d
}

// OrderText returns asc or desc.
func OrderText(o protocol.Order) string {
	if o == protocol.Ascending {
		return "asc"
	}
	return "desc"
}

// AtTexts returns the date or the dates of a saved screen, as requests and flags give them.
func AtTexts(s *protocol.SavedScreen) (dates []string) {
	if s.Screen.At.Given {
		return []string{upperText(s.Screen.At.Seconds)}
	}
	for _, date := range s.Dates {
		dates = append(dates, upperText(date))
	}
	return dates
}

// KnownAtText returns known_at of a saved screen, as requests and flags give it; "" = it has none.
func KnownAtText(s *protocol.SavedScreen) string {
	switch {
	case s.Screen.KnownAt.Given:
		return upperText(s.Screen.KnownAt.Seconds)
	case s.Known == protocol.KnownLatest:
		return "latest"
	case s.Lag != 0:
		return fmt.Sprintf("at%+dd", s.Lag)
	case s.Known == protocol.KnownAtDate:
		return "at"
	}
	return ""
}

// upperText returns a text that times.Upper reads as the given second.
func upperText(seconds int64) string {
	if seconds == protocol.DayStart(seconds)+protocol.SecondsPerDay-1 {
		return string(protocol.AppendDay(nil, seconds))
	}
	clock := seconds - protocol.DayStart(seconds)
	return fmt.Sprintf("%sT%02d:%02d:%02dZ", protocol.AppendDay(nil, seconds), clock/3600, clock/60%60, clock%60)
}

// addTo gives a table the formulas and screens.
func (d *definitions) addTo(t *protocol.Table) error {
	for _, f := range d.Formulas {
		t.Formulas = append(t.Formulas, protocol.Formula(f))
	}
	for i := range d.Screens {
		s, err := d.Screens[i].saved()
		if err != nil {
			return fmt.Errorf("saved screen %.80q: %w", d.Screens[i].Name, err)
		}
		t.Screens = append(t.Screens, s)
	}
	return nil
}

// saved is the inverse of describeScreen.
func (d *describedScreen) saved() (protocol.SavedScreen, error) {
	by := &d.Universe.Selection
	s := protocol.SavedScreen{Name: d.Name, Title: d.Title, Screen: d.options}
	q := &s.Screen
	q.Where, q.Topic, q.Subjects, q.Today = d.Where, d.Universe.Topic, d.Universe.Subjects, d.UniverseAt == "now"
	q.Selection = protocol.Selection{Kind: by.Kind, Topic: by.Topic, Subject: by.Subject, Keyword: by.Keyword}
	q.TopPer, q.Offset, q.Limit = protocol.TopPer(d.TopPer), d.Offset, d.Limit
	if d.UniverseAt != "" && !q.Today {
		return s, fmt.Errorf("universe_at %.40q: expected now", d.UniverseAt)
	}
	if by.Match == "exact" {
		q.Selection.Match = protocol.MatchExact
	} else if by.Match != "" && by.Match != "contains" {
		return s, fmt.Errorf("match %.40q: expected contains or exact", by.Match)
	}
	for _, c := range d.Columns {
		q.Columns = append(q.Columns, protocol.ScreenColumn(c))
	}
	for _, key := range d.Sort {
		own := protocol.ScreenKey{Of: key.Of}
		if key.Order == "asc" {
			own.Order = protocol.Ascending
		} else if key.Order != "" && key.Order != "desc" {
			return s, fmt.Errorf("order %.40q: expected asc or desc", key.Order)
		}
		q.Sort = append(q.Sort, own)
	}
	err := d.readDates(&s)
	return s, err
}

func (d *describedScreen) readDates(s *protocol.SavedScreen) error {
	dates, many := d.At.([]any)
	if !many && d.At != nil {
		dates = []any{d.At}
	}
	for _, date := range dates {
		seconds, err := times.Upper(fmt.Sprint(date))
		if err != nil {
			return fmt.Errorf("at: %w", err)
		}
		if many {
			s.Dates = append(s.Dates, seconds)
		} else {
			s.Screen.At = protocol.At(seconds)
		}
	}
	if known, lag, ok := protocol.ParseKnowledge(d.KnownAt); ok {
		s.Known, s.Lag = known, lag
	} else if d.KnownAt != "" {
		seconds, err := times.Upper(d.KnownAt)
		if err != nil {
			return fmt.Errorf("known_at: %w", err)
		}
		s.Screen.KnownAt = protocol.At(seconds)
	}
	return nil
}

// AsIndicator returns the description of a formula's values.
func AsIndicator(f *protocol.Formula) protocol.Indicator {
	in := protocol.Indicator{ID: f.ID, Title: f.Title, Unit: f.Unit, Format: f.Format}
	in.PerShare = in.UnitIsPerShare()
	return in
}
