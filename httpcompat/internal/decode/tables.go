package decode

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// readTables reads the list of tables of POST /api/v2/tables.
func readTables(r *reader) (tables []protocol.Table, err error) {
	if r.Open('[', "a list of tables") {
		for first := true; r.Next(']', &first); {
			if len(tables) == protocol.MaxTables {
				r.Fail("more than %d tables in one write", protocol.MaxTables)
				break
			}
			tables = append(tables, tablejson.ReadUpdate(&r.Scanner, r.savedScreen))
		}
	}
	return tables, r.end()
}

// savedFields are the fields of a saved screen. Beside its name and title, they are the fields of a
// request for a screen.
var savedFields = withScreen(map[string]func(*bodyOfScreen, *reader){
	"name":   func(b *bodyOfScreen, r *reader) { b.saved.Name = r.Text() },
	"title":  func(b *bodyOfScreen, r *reader) { b.saved.Title = r.OptionalText() },
	"delete": func(b *bodyOfScreen, r *reader) { b.saved.Delete = r.OptionalBool() },
	"at":     (*bodyOfScreen).readDates,
	"every":  (*bodyOfScreen).readEvery,
}, "table", "notices", "saved")

func (r *reader) savedScreen() protocol.SavedScreen {
	var b bodyOfScreen
	readObject(r, &b, savedFields)
	if b.saved.Name == "" {
		r.Fail("the screen's name is required")
	}
	if slices.Equal(b.Subjects, []string{protocol.NoSubject}) || slices.Equal(b.ReportTypes, []string{noReportType}) {
		r.Fail("screen %q has an empty list of subjects or report types, so it would never have a row; omit the list to select all", b.saved.Name)
	}
	if err := b.expandRanges(); err != nil {
		r.Fail("%v", err)
	}
	b.saved.Screen, b.saved.Dates, b.saved.Known, b.saved.Lag = b.Screen, b.Dates, b.Known, b.Lag
	screenoption.SpellKnowledge(&b.saved)
	return b.saved
}
