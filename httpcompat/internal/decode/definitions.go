package decode

import "github.com/kamaitachi/kamaitachi/protocol"

// formulaFields are the fields of a formula in POST /api/v1/tables.
var formulaFields = map[string]func(*protocol.Formula, *reader){
	"id":         func(f *protocol.Formula, r *reader) { f.ID = r.Text() },
	"expression": func(f *protocol.Formula, r *reader) { f.Expression = r.OptionalText() },
	"title":      func(f *protocol.Formula, r *reader) { f.Title = r.OptionalText() },
	"unit":       func(f *protocol.Formula, r *reader) { f.Unit = r.OptionalText() },
	"format":     func(f *protocol.Formula, r *reader) { f.Format = r.OptionalText() },
	"topic":      func(f *protocol.Formula, r *reader) { f.Topic = r.OptionalText() },
	"fresh":      func(f *protocol.Formula, r *reader) { f.Fresh = r.OptionalText() },
	"delete":     func(f *protocol.Formula, r *reader) { f.Delete = r.OptionalBool() },
}

// savedFields are the fields of a saved screen there.
var savedFields = withScreen(map[string]func(*bodyOfScreen, *reader){
	"name":   func(b *bodyOfScreen, r *reader) { b.saved.Name = r.Text() },
	"title":  func(b *bodyOfScreen, r *reader) { b.saved.Title = r.OptionalText() },
	"delete": func(b *bodyOfScreen, r *reader) { b.saved.Delete = r.OptionalBool() },
	"at":     (*bodyOfScreen).readDates,
	"every":  (*bodyOfScreen).readEvery,
}, "table", "notices", "saved")

func readFormulas(t *protocol.Table, r *reader) {
	t.Formulas = nil
	readItems(r, protocol.MaxFormulas, func() {
		var f protocol.Formula
		if readObject(r, &f, formulaFields); f.ID == "" {
			r.Field = "formulas"
			r.Fail("the formula's id is required")
		}
		t.Formulas = append(t.Formulas, f)
	})
}

func readSavedScreens(t *protocol.Table, r *reader) {
	t.Screens = nil
	readItems(r, protocol.MaxSavedScreens, func() {
		var b bodyOfScreen
		if readObject(r, &b, savedFields); b.saved.Name == "" {
			r.Field = "screens"
			r.Fail("the screen's name is required")
		}
		if err := b.expandRanges(); err != nil {
			r.Fail("%v", err)
		}
		b.saved.Screen, b.saved.Dates, b.saved.Known, b.saved.Lag = b.Screen, b.Dates, b.Known, b.Lag
		t.Screens = append(t.Screens, b.saved)
	})
}

// indicatorBody is an indicator in POST /api/v1/tables. Its Set names the texts that are present.
type indicatorBody struct {
	protocol.Indicator
	update bool // these texts replace those of an existing indicator
}

// text reads one of the texts that describe an indicator; null is the same as an absent one.
func (i *indicatorBody) text(r *reader, field protocol.IndicatorField) string {
	if i.Set &^= field; r.Null() {
		return ""
	}
	i.Set |= field
	return r.Text()
}
