package decode

import "github.com/kamaitachi/kamaitachi/protocol"

var screenFilterFields = map[string]func(*protocol.ScreenFilter, *reader){
	"column":   func(f *protocol.ScreenFilter, r *reader) { f.Column = r.Text() },
	"min":      func(f *protocol.ScreenFilter, r *reader) { f.Min = readFilterBound(r) },
	"max":      func(f *protocol.ScreenFilter, r *reader) { f.Max = readFilterBound(r) },
	"from":     func(f *protocol.ScreenFilter, r *reader) { f.From = r.OptionalText() },
	"to":       func(f *protocol.ScreenFilter, r *reader) { f.To = r.OptionalText() },
	"in":       func(f *protocol.ScreenFilter, r *reader) { f.In = readExactTexts(r) },
	"contains": func(f *protocol.ScreenFilter, r *reader) { f.Contains = r.OptionalText() },
}

// Filters decodes the JSON list of filters in a URL.
func Filters(list string) ([]protocol.ScreenFilter, error) {
	var b bodyOfScreen
	r := new(Decoder).strict([]byte(list))
	r.Field = "filters"
	b.readFilters(r)
	return b.Filters, r.end()
}

// readFilters reads the filters of a screen. The node checks their columns and values.
func (b *bodyOfScreen) readFilters(r *reader) {
	b.Filters = nil
	readItems(r, protocol.MaxFilters, func() {
		var f protocol.ScreenFilter
		readObject(r, &f, screenFilterFields)
		if f.Column == "" {
			r.Fail(`a filter is an object such as {"column": "pe", "max": 20}`)
		}
		b.Filters = append(b.Filters, f)
	})
}

func readFilterBound(r *reader) protocol.Optional[float64] {
	if r.Null() {
		return protocol.Optional[float64]{}
	}
	return protocol.Some(r.Float())
}

// readExactTexts reads a list of texts, which it neither trims nor splits at commas.
func readExactTexts(r *reader) (texts []string) {
	readItems(r, protocol.MaxIndicators, func() { texts = append(texts, r.Text()) })
	return texts
}
