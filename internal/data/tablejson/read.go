package tablejson

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// reader reads JSON into fields. An unknown key is an error, since a misspelt key would otherwise
// leave the catalog unchanged without a word. A null leaves its field unchanged.
type reader struct {
	*jsonscan.Scanner
	anyCase bool // Keys match whatever their case.
}

// ReadUpdate reads a table of POST /api/v2/tables. A saved screen has all the forms of a request
// there, so the caller reads it. Errors are left in the scanner, and texts point into its input.
func ReadUpdate(s *jsonscan.Scanner, readScreen func() protocol.SavedScreen) (t protocol.Table) {
	r := reader{Scanner: s}
	r.object(r.updateFields(&t, readScreen))
	r.require(t.Name, "name", "the table's name")
	return t
}

// UpdateKeys returns the keys of a table in POST /api/v2/tables, and the keys of its indicators,
// formulas and calendars.
func UpdateKeys() (table, indicator, formula, calendar []string) {
	return schema.Keys(reader{}.updateFields(new(protocol.Table), nil)),
		schema.Keys(indicatorUpdateFields(new(protocol.Indicator), nil)),
		schema.Keys(formulaUpdateFields(new(protocol.Formula))),
		schema.Keys(calendarFields(new(protocol.Calendar)))
}

func (r reader) updateFields(t *protocol.Table, readScreen func() protocol.SavedScreen) []field {
	readIndicator := func() (in protocol.Indicator) {
		replacesTexts := false
		r.object(indicatorUpdateFields(&in, &replacesTexts))
		if !replacesTexts {
			in.Set = 0
		}
		return in
	}
	readFormula := func() (f protocol.Formula) {
		r.object(formulaUpdateFields(&f))
		r.require(f.ID, "formulas", "the formula's id")
		return f
	}
	head := []field{{Key: "number", Value: &t.Number}, {Key: "name", Value: &t.Name}}
	return slices.Concat(head, schema.TableFields(t), r.contents(t, readIndicator, readFormula, readScreen))
}

func indicatorUpdateFields(in *protocol.Indicator, replacesTexts *bool) []field {
	return append(indicatorFields(in), field{Key: "retired", Value: &in.Retired}, field{Key: "update", Value: replacesTexts})
}

func formulaUpdateFields(f *protocol.Formula) []field {
	return append(formulaFields(f), field{Key: "delete", Value: &f.Delete})
}

// ReadDescription reads what Describe returns. The table's texts point into data. Names are checked
// by whoever writes them into a catalog.
func ReadDescription(data []byte) (*protocol.Table, error) {
	r := reader{Scanner: &jsonscan.Scanner{Name: "table description"}, anyCase: true}
	r.Reset(data)
	readIndicator := func() protocol.Indicator {
		in := readObject(r, indicatorFields)
		in.Set = 0
		if in.UnitIsPerShare() && !in.Shares && !in.NotPerShare {
			in.PerShare = true
		}
		in.NotShares = false
		return in
	}
	readFormula := func() protocol.Formula { return readObject(r, formulaFields) }
	readScreen := func() protocol.SavedScreen { return readObject(r, screenFields) }
	t := &protocol.Table{}
	r.object(append(describedFields(t), r.contents(t, readIndicator, readFormula, readScreen)...))
	for _, s := range schema.Settings { // The description is of a stored table, so it clears nothing.
		if _, isWord := s.Of(t).Value.(schema.Scalar); !isWord && s.Of(t).Text() == s.Default() {
			s.Omit(t)
		}
	}
	if t.ClearsCalendars() {
		t.Calendars = nil
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return t, nil
}

func (r reader) contents(t *protocol.Table, indicator func() protocol.Indicator, formula func() protocol.Formula, screen func() protocol.SavedScreen) []field {
	return []field{
		{Key: "calendars", Value: func() { r.calendars(t) }},
		{Key: "indicators", Value: func() { t.Indicators = readList(r, protocol.MaxIndicators, indicator) }},
		{Key: "formulas", Value: func() { t.Formulas = readList(r, protocol.MaxFormulas, formula) }},
		{Key: "screens", Value: func() { t.Screens = readList(r, protocol.MaxSavedScreens, screen) }},
	}
}

// calendars reads all calendars of a table. An empty list removes them.
func (r reader) calendars(t *protocol.Table) {
	t.Calendars = readList(r, protocol.MaxCalendars, func() protocol.Calendar {
		c := readObject(r, calendarFields)
		r.require(c.Name, "calendars", "the calendar's name")
		return c
	})
	if len(t.Calendars) == 0 {
		t.Calendars = schema.NoCalendars()
	}
}

func (r reader) require(value, key, what string) {
	if value == "" {
		r.Field = key
		r.Fail("%s is required", what)
	}
}

func readObject[T any](r reader, fieldsOf func(*T) []field) (item T) {
	r.object(fieldsOf(&item))
	return item
}

func readList[T any](r reader, maximum int, readItem func() T) (list []T) {
	key := r.Field
	if !r.Open('[', "a list of "+key) {
		return nil
	}
	for first := true; r.Next(']', &first); {
		if len(list) == maximum {
			r.Fail("more than %d %s in one table", maximum, key)
			break
		}
		list = append(list, readItem())
	}
	return list
}

// entries calls read with each key of an object. read must consume the value.
func (r reader) entries(read func(key string)) {
	if r.Open('{', "a JSON object") {
		for first := true; r.Next('}', &first); {
			read(r.Key())
		}
	}
}

func (r reader) object(fields []field) {
	r.entries(func(key string) {
		r.Field = key
		at := slices.IndexFunc(fields, func(f field) bool { return f.Key == key || r.anyCase && strings.EqualFold(f.Key, key) })
		if at < 0 {
			r.Fail("this field is not known here%s", suggest.Hint(key, slices.Values(schema.Keys(fields))))
		} else if !r.Null() {
			r.value(fields[at])
		}
	})
}

func (r reader) value(f field) {
	switch v := f.Value.(type) {
	case func():
		v()
	case []field:
		r.object(v)
	case *string, schema.Description:
		text := r.text(f)
		r.check(text, f.Parse(text))
	case *[]string:
		r.texts(f, v)
	case *bool:
		*v = r.OptionalBool()
	case schema.Flag:
		*v.Set = r.OptionalBool()
		*v.Clear = !*v.Set
	case *int:
		*v = int(r.Int())
	case *uint32:
		n := r.Int()
		if n < 0 || n > math.MaxUint32 {
			r.Fail("%d is outside 0 to %d", n, uint32(math.MaxUint32))
		}
		*v = uint32(n)
	case *protocol.Tag:
		r.entries(func(kind string) {
			if v.Kind != "" {
				r.Fail(`expected one kind of tag with one value, such as {"exchange": "NYSE"}`)
			}
			*v = protocol.Tag{Kind: kind, Text: r.Text()}
		})
	case *[]protocol.ShortDay:
		r.entries(func(day string) {
			if len(*v) == protocol.MaxCalendarDays {
				r.Fail("more than %d short days", protocol.MaxCalendarDays)
			}
			*v = append(*v, protocol.ShortDay{Day: day, Hours: r.Text()})
		})
	case *[]protocol.ScreenColumn:
		*v = readList(r, protocol.MaxIndicators, func() protocol.ScreenColumn {
			if r.Peek() == '"' {
				return protocol.ScreenColumn{Of: r.Text()}
			}
			return readObject(r, screenoption.ColumnFields)
		})
	case *[]protocol.ScreenKey:
		*v = readList(r, protocol.MaxScreenKeys, func() protocol.ScreenKey { return readObject(r, screenoption.SortFields) })
	case *protocol.Params:
		start := r.Offset()
		r.Skip()
		r.check("params", v.UnmarshalJSON([]byte(r.Since(start))))
	case screenoption.At:
		if r.Peek() != '[' {
			r.scalar(f)
			return
		}
		for _, date := range readList(r, protocol.MaxBacktestDates, func() string { return r.text(f) }) {
			r.check(date, v.Add(date))
		}
	default:
		r.scalar(f)
	}
}

// text reads a string. A field that names a table or a date may also be given as an integer.
func (r reader) text(f field) string {
	_, isDate := f.Value.(screenoption.At)
	if r.AtNumber() && (isDate || schema.Find(f.Key).NamesTable) {
		return strconv.FormatInt(r.Int(), 10)
	}
	return r.Text()
}

// texts reads a list. An empty list clears a setting.
func (r reader) texts(f field, list *[]string) {
	isList := r.Peek() == '['
	*list = r.List(nil)
	switch {
	case !isList || len(*list) > 0:
	case f.Clearable:
		*list = []string{protocol.NoSetting}
	case f.Group == "universe":
		*list = []string{protocol.NoSubject}
	}
	if err := f.Validate(); err != nil {
		r.Fail("%v", err)
	}
}

// scalar reads a schema.Scalar, which a blank text leaves unchanged.
func (r reader) scalar(f field) {
	text := strings.TrimSpace(r.text(f))
	if text == "" {
		return
	}
	if err := f.Parse(text); err != nil {
		r.Fail("%.40q is not known; %v", text, err)
	}
}

func (r reader) check(text string, err error) {
	if err != nil {
		r.Fail("%.80q: %v", text, err)
	}
}
