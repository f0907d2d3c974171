package protocol

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// These are the limits of saved screens.
const (
	// MaxSavedScreens is the maximum number of saved screens in all tables together.
	MaxSavedScreens = 256
	// MaxSavedScreenBytes is the maximum encoded size of one saved screen.
	MaxSavedScreenBytes = 64 << 10
)

var savedScreenLayout = layoutOfReply[SavedScreen]()

// SavedScreen is a screen that is stored in the catalog, and that requests name in Screen.Saved
// (docs/guides/formulas.md). A PutTables creates it, or replaces all fields of the saved screen
// with the same Name.
type SavedScreen struct {
	// Name is unique among the saved screens of all tables.
	Name  string `wire:"name"`
	Title string `wire:"title"`
	// Delete makes a PutTables delete the screen with this Name. It is never set in a response.
	Delete bool `wire:"delete"`
	// Dates, if it is not empty, makes the screen a backtest. Known and Lag also apply to a single
	// date, whether that date is saved or comes from a request. Without Known and Screen.KnownAt,
	// each date sees what was known on it.
	Dates []int64   `wire:"dates,max=MaxBacktestDates"`
	Known Knowledge `wire:"known"`
	Lag   int       `wire:"lag"`
	// Screen must leave Table, Saved, Notices, Permitted, Only, EndUserRows, Filters, Select,
	// TopPerFirst and TopPerSkips unset. It always reads the table that holds it. Its fields are
	// encoded inline, because a catalog would otherwise exceed MaxDepth.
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

// Check returns an error if the screen cannot be stored. It does not parse the expressions.
func (s *SavedScreen) Check() error {
	q := &s.Screen
	size := len(s.AppendTo(nil))
	switch {
	case s.Delete && !s.Equal(&SavedScreen{Name: s.Name, Delete: true}):
		return Errorf(CodeBadRequest, "only the name may be set when deleting")
	case size > MaxSavedScreenBytes:
		return Errorf(CodeBadRequest,
			"it has %d bytes, at most %d are allowed; use a topic instead of a long list of subjects",
			size, MaxSavedScreenBytes)
	case q.Table != "" || q.Saved != "" || q.Notices || len(q.Permitted) > 0:
		return Errorf(CodeBadRequest, "table, saved and notices cannot be part of a saved screen")
	case len(q.Only) > 0 || q.EndUserRows != 0:
		return Errorf(CodeBadRequest, "only and end_user_rows cannot be part of a saved screen")
	case q.TopPerFirst || q.TopPerSkips != 0:
		return Errorf(CodeBadRequest, "top_per_first and top_per_skips cannot be part of a saved screen")
	case len(q.Filters)+len(q.Select) > 0:
		return Errorf(CodeBadRequest,
			"filters and select cannot be part of a saved screen; send them with each request, or save where and columns")
	case q.Params != "" && !json.Valid([]byte(q.Params)):
		return Errorf(CodeBadRequest, "params: expected a JSON object")
	case !s.hasValidKnowledge():
		return Errorf(CodeBadRequest, `known_at: expected one of a date, "at", "at+30d", "at-1d" or "latest"`)
	case len(s.Dates) > 0 && q.At.Given:
		return Errorf(CodeBadRequest, "at: not allowed together with dates")
	case slices.ContainsFunc(s.Dates, func(date int64) bool { return date < MinTime || date > MaxTime }):
		return Errorf(CodeBadRequest, "dates: expected times within the years 1 to 9999")
	}
	return cmp.Or(fieldError("name", s.Name, CheckName(s.Name)), fieldError("title", s.Title, CheckText(s.Title)))
}

// hasValidKnowledge reports whether Known, Lag and Screen.KnownAt are in range and consistent with
// each other.
func (s *SavedScreen) hasValidKnowledge() bool {
	switch s.Known {
	case KnownUnsaid:
		return s.Lag == 0
	case KnownByDay:
		return s.Lag == 0 && s.Screen.KnownAt.Given
	case KnownAtDate:
		return s.Lag >= -MaxLag && s.Lag <= MaxLag && !s.Screen.KnownAt.Given
	case KnownLatest:
		return s.Lag == 0 && !s.Screen.KnownAt.Given
	}
	return false
}

// FindSaved returns the saved screen with the given name, and its table. An unknown name fails with
// ErrNotFound.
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

// withholdScreens hides the saved screens that use features which a client lacks. If their fields
// were only cleared, the client would run a different screen. It removes such screens from a
// Catalog, and returns an error for a Resolution.
func withholdScreens(response Message, have FeatureSet) error {
	lacking := func(q *Screen) FeatureSet { return OpScreen.RequestFeatures(q) &^ have }
	switch r := response.(type) {
	case *Catalog:
		for _, t := range r.Tables {
			t.Screens = slices.DeleteFunc(t.Screens, func(s SavedScreen) bool { return lacking(&s.Screen) != 0 })
		}
	case *Resolution:
		if needed := lacking(&r.Request.Screen); needed != 0 {
			return Errorf(CodeBadRequest,
				"the saved screen needs the features %q, which this client lacks; upgrade it", needed.Names())
		}
	}
	return nil
}
