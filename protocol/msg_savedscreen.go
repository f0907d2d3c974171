package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// Limits of saved screens.
const (
	MaxSavedScreens     = 256      // of all tables together
	MaxSavedScreenBytes = 64 << 10 // of one, encoded
)

var savedScreenLayout = layoutOfReply[SavedScreen]()

// SavedScreen is a screen in the catalog, which requests name in Screen.Saved
// (docs/guides/formulas.md). A PutTables creates it, or replaces the one of its Name whole.
type SavedScreen struct {
	Name  string `wire:"name"` // unique among the saved screens of all tables
	Title string `wire:"title"`
	// Delete makes a PutTables delete the screen of the Name. Responses never have it.
	Delete bool `wire:"delete"`
	// Dates make it a back-test. Known and Lag also apply to a single date, whether it is saved or
	// given by a request.
	Dates []int64   `wire:"dates,max=MaxBacktestDates"`
	Known Knowledge `wire:"known"`
	Lag   int       `wire:"lag"`
	// Screen leaves Table, Saved and Notices unset: it is about the table that holds it. Its fields
	// are inline, because a catalog would otherwise exceed MaxDepth.
	Screen Screen `wire:",inline"`
}

// AppendTo appends the encoded screen.
func (s *SavedScreen) AppendTo(dst []byte) []byte { return savedScreenLayout.appendTo(dst, s) }

// Decode reads an encoded screen, and does not refer to the payload afterwards.
func (s *SavedScreen) Decode(payload []byte) error {
	return savedScreenLayout.decodeMessage(payload, s)
}

// Equal reports whether two screens have the same fields.
func (s *SavedScreen) Equal(other *SavedScreen) bool {
	return bytes.Equal(s.AppendTo(nil), other.AppendTo(nil))
}

// Check returns why the screen cannot be stored, or nil. It does not parse the expressions.
func (s *SavedScreen) Check() error {
	q := &s.Screen
	switch size := len(s.AppendTo(nil)); {
	case s.Delete && !s.Equal(&SavedScreen{Name: s.Name, Delete: true}):
		return Errorf(CodeBadRequest, "only the name may be set when deleting")
	case size > MaxSavedScreenBytes:
		return Errorf(CodeBadRequest, "it has %d bytes, at most %d are allowed; use a topic instead of a long list of subjects", size, MaxSavedScreenBytes)
	case q.Table != "" || q.Saved != "" || q.Notices || len(q.Permitted) > 0:
		return Errorf(CodeBadRequest, "table, saved and notices cannot be part of a saved screen")
	case len(q.Only) > 0 || q.EndUserRows != 0:
		return Errorf(CodeBadRequest, "only and end_user_rows cannot be part of a saved screen")
	case len(q.Filters)+len(q.Select) > 0:
		return Errorf(CodeBadRequest, "filters and select cannot be part of a saved screen; send them with each request, or save where and columns")
	case q.Params != "" && !json.Valid([]byte(q.Params)):
		return Errorf(CodeBadRequest, "params: expected a JSON object")
	case s.Known > KnownLatest || s.Lag < -MaxLag || s.Lag > MaxLag || s.Lag != 0 && s.Known != KnownAtDate,
		s.Known == KnownByDay && !q.KnownAt.Given, s.Known > KnownByDay && q.KnownAt.Given:
		return Errorf(CodeBadRequest, `known_at: expected one of a date, "at", "at+30d", "at-1d" or "latest"`)
	case len(s.Dates) > 0 && q.At.Given:
		return Errorf(CodeBadRequest, "at: not allowed together with dates")
	case len(s.Dates) > 0 && s.Known == KnownUnsaid && !q.KnownAt.Given:
		return Errorf(CodeBadRequest, `known_at: required with several dates: "at", "at+30d", a day, or "latest", which looks ahead`)
	case slices.ContainsFunc(s.Dates, func(date int64) bool { return date < MinTime || date > MaxTime }):
		return Errorf(CodeBadRequest, "dates: expected times within the years 1 to 9999")
	}
	return cmp.Or(fieldError("name", s.Name, CheckName(s.Name)), fieldError("title", s.Title, CheckText(s.Title)))
}

// FindSaved returns the saved screen of a name, and its table. An unknown name is ErrNotFound.
func FindSaved(tables []*Table, name string) (*Table, *SavedScreen, error) {
	var names []string
	for _, t := range tables {
		for i := range t.Screens {
			if t.Screens[i].Name == name {
				return t, &t.Screens[i], nil
			}
			names = append(names, t.Screens[i].Name)
		}
	}
	return nil, nil, Errorf(CodeNotFound, "unknown saved screen %.80q%s", name, suggest.Hint(name, slices.Values(names)))
}

// ResolveSaved replaces a request that names a saved screen by that screen, with the dates and the
// page that the request gives. The result is a single screen if it has no Dates, and shares memory
// with the tables. It keeps Filters and Select, and with Select only the columns that it needs.
// A request without Saved stays as it is.
func (b *Backtest) ResolveSaved(tables []*Table) error {
	if b.Saved == "" {
		return nil
	}
	t, saved, err := findPermitted(tables, b.Saved, b.Permitted)
	if err != nil {
		return err
	}
	if b.Table != "" && b.Table != t.Name && b.Table != strconv.FormatUint(uint64(t.Number), 10) {
		return Errorf(CodeBadRequest, "saved screen %q is about table %q, not %.80q", b.Saved, t.Name, b.Table)
	}
	if b.EndUserRows > 0 {
		confined, err := confine(b.Screen, t, &saved.Screen)
		if err != nil {
			return err
		}
		b.Screen = confined
	}
	q := saved.Screen
	if err := q.override(&b.Screen); err != nil {
		return err
	}
	q.Table, q.Offset, q.Limit, q.Notices = cmp.Or(b.Table, t.Name), cmp.Or(b.Offset, q.Offset), cmp.Or(b.Limit, q.Limit), b.Notices
	if b.At.Given || len(b.Dates) > 0 {
		q.At = b.At
	} else {
		b.Dates = saved.Dates
	}
	if b.KnownAt.Given || b.Known != KnownUnsaid {
		q.KnownAt = b.KnownAt
	} else {
		b.Known, b.Lag = saved.Known, saved.Lag
	}
	b.Screen = q
	if q.KnownAt.Given && b.Known == KnownUnsaid {
		b.Known = KnownByDay
	}
	if len(b.Dates) > 0 || !q.At.Given { // without a date, everything is known
		return nil
	}
	return b.SetKnowledge(b.Known, b.Lag)
}

// override gives a saved screen the sort, the universe, the parameters, the filters and the
// selection of a request.
func (s *Screen) override(by *Screen) error {
	rest := *by // without the fields that a request may set
	rest.Table, rest.Saved, rest.Params, rest.Permitted, rest.Notices = "", "", "", nil, false
	rest.At, rest.KnownAt, rest.Offset, rest.Limit = Instant{}, Instant{}, 0, 0
	rest.Topic, rest.Subjects, rest.Selection = "", nil, Selection{}
	rest.Sort, rest.Only, rest.Filters, rest.Select = nil, nil, nil, nil
	if !bytes.Equal(rest.AppendTo(nil), new(Screen).AppendTo(nil)) {
		return Errorf(CodeBadRequest, "saved screen %q: only at, known_at, offset, limit, sort, universe and params can be overridden", by.Saved)
	}
	if len(by.Sort) > 0 {
		s.Sort = by.Sort
	}
	if by.Topic != "" || len(by.Subjects) > 0 || by.Selection != (Selection{}) {
		s.Topic, s.Subjects, s.Selection = by.Topic, by.Subjects, by.Selection
	}
	s.Only, s.Filters, s.Select = by.Only, by.Filters, by.Select
	given := by.Params
	if len(s.Select) > 0 {
		s.Columns = s.neededColumns()
		given = Params(lex.WithoutUnused(string(given), string(s.Params), Expressions(s)))
	}
	s.withDefaults(given)
	return nil
}

// ResolveSaved is Backtest.ResolveSaved for a request about one date.
func (s *Screen) ResolveSaved(tables []*Table) error {
	b := Backtest{Screen: *s}
	if err := b.ResolveSaved(tables); err != nil {
		return err
	}
	if len(b.Dates) > 0 {
		return Errorf(CodeBadRequest, "saved screen %q has %d dates: give one in at, or run it as a screen at many dates", s.Saved, len(b.Dates))
	}
	*s = b.Screen
	return nil
}

var (
	resolveLayout    = layoutOf[Resolve]()
	resolutionLayout = layoutOfReply[Resolution]()
)

// Resolve asks a node to fill in the saved screen that a request names, without running it.
type Resolve struct {
	Request Backtest `wire:"backtest"`
}

// AppendTo appends the message.
func (r *Resolve) AppendTo(dst []byte) []byte { return resolveLayout.appendTo(dst, r) }

// Decode reads the message.
func (r *Resolve) Decode(payload []byte) error { return resolveLayout.decodeMessage(payload, r) }

// Resolution is the response to Resolve. Without Dates, its request is a single screen.
type Resolution struct {
	Applied uint64
	Request Backtest `wire:"backtest"`
}

// AppendTo appends the message.
func (r *Resolution) AppendTo(dst []byte) []byte { return resolutionLayout.appendTo(dst, r) }

// Decode reads the message, which owns what it holds.
func (r *Resolution) Decode(payload []byte) error { return resolutionLayout.decodeMessage(payload, r) }

// withholdScreens keeps from a client the saved screens with options that it does not know. Without
// these it would run another screen.
func withholdScreens(response Message, have FeatureSet) error {
	lacking := func(q *Screen) FeatureSet { return OpScreen.RequestFeatures(q) &^ have }
	switch r := response.(type) {
	case *Catalog:
		for _, t := range r.Tables {
			t.Screens = slices.DeleteFunc(t.Screens, func(s SavedScreen) bool { return lacking(&s.Screen) != 0 })
		}
	case *Resolution:
		if needed := lacking(&r.Request.Screen); needed != 0 {
			return Errorf(CodeBadRequest, "the saved screen needs the features %q, which this client lacks; upgrade it", needed.Names())
		}
	}
	return nil
}
