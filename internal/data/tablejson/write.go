// Package tablejson is the one JSON form of a table. GET /api/v2/tables shows it, POST
// /api/v2/tables accepts it, and an export describes its table in it. The keys come from package
// schema.
package tablejson

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/internal/schema"
	"github.com/kamaitachi/kamaitachi/protocol"
)

type field = schema.Field

// Append appends a table as GET /api/v2/tables shows it.
func Append(dst []byte, t *protocol.Table) []byte {
	head := []field{{Key: "number", Value: &t.Number, Always: true}, {Key: "name", Value: &t.Name, Always: true}}
	indicators := objects(slices.Clone(t.Indicators), func(in *protocol.Indicator) []field {
		in.NotPerShare = in.UnitIsPerShare() && !in.PerShare // Without the key, a copy would follow the unit.
		return append(indicatorFields(in), field{Key: "retired", Value: &in.Retired})
	})
	return append(dst, encode(slices.Concat(head, schema.TableFields(t), contents(t, indicators)))...)
}

// Describe returns the description of a table in an export. It lacks what only holds in the table's
// own cluster, and every key that it does not need, because older releases reject the keys that
// they do not know.
func Describe(t *protocol.Table) []byte {
	kept := slices.DeleteFunc(slices.Clone(t.Indicators), func(in protocol.Indicator) bool { return in.Retired })
	indicators := objects(kept, func(in *protocol.Indicator) []field {
		implied := in.UnitIsPerShare()
		in.NotPerShare = implied && !in.PerShare
		in.PerShare = in.PerShare && !implied
		return optional(indicatorFields(in))
	})
	return []byte(encode(append(optional(describedFields(t)), contents(t, indicators)...)))
}

// describedFields returns the name and the settings that an export has.
func describedFields(t *protocol.Table) []field {
	fields := append([]field{{Key: "name", Value: &t.Name}}, schema.TableFields(t)...)
	return slices.DeleteFunc(fields, func(f field) bool { return schema.Find(f.Key).NamesTable })
}

func contents(t *protocol.Table, indicators []any) []field {
	return []field{
		{Key: "calendars", Value: objects(t.Calendars, calendarFields)},
		{Key: "indicators", Value: indicators, Always: true},
		{Key: "formulas", Value: objects(t.Formulas, formulaFields)},
		{Key: "screens", Value: objects(t.Screens, screenFields)},
	}
}

func indicatorFields(in *protocol.Indicator) []field {
	return named("id", &in.ID, schema.IndicatorFields(in))
}

func formulaFields(f *protocol.Formula) []field { return named("id", &f.ID, schema.FormulaFields(f)) }

func calendarFields(c *protocol.Calendar) []field {
	return named("name", &c.Name, schema.CalendarFields(c))
}

// screenFields nests the fields of each group in an object.
func screenFields(s *protocol.SavedScreen) (fields []field) {
	for _, f := range named("name", &s.Name, screenoption.SavedFields(s)) {
		if f.Group == "" {
			fields = append(fields, f)
		} else if last := &fields[len(fields)-1]; last.Key == f.Group {
			last.Value = append(last.Value.([]field), f)
		} else {
			fields = append(fields, field{Key: f.Group, Value: []field{f}})
		}
	}
	return fields
}

// named puts the name of an item before its other fields.
func named(key string, name *string, others []field) []field {
	return append([]field{{Key: key, Value: name, Always: true}}, others...)
}

// optional lets an object omit any field whose value is zero.
func optional(fields []field) []field {
	for i := range fields {
		fields[i].Always = false
	}
	return fields
}

// objects returns a list of the fields of each item.
func objects[T any](items []T, fieldsOf func(*T) []field) (list []any) {
	for i := range items {
		list = append(list, fieldsOf(&items[i]))
	}
	return list
}

// valueOf returns the value of a field as a []field for an object, a []any for a list, or something
// that encoding/json can write. It also reports whether the value is not zero.
func valueOf(f field) (value any, given bool) {
	switch v := f.Value.(type) {
	case []field:
		return v, slices.ContainsFunc(v, func(inner field) bool {
			_, given := valueOf(inner)
			return given
		})
	case []any:
		return v, len(v) > 0
	case *protocol.Tag:
		return valueOf(field{Value: []field{{Key: v.Kind, Value: &v.Text}}})
	case *[]protocol.ShortDay:
		var days []field
		for _, short := range *v {
			days = append(days, field{Key: short.Day, Value: &short.Hours, Always: true})
		}
		return days, len(days) > 0
	case *[]protocol.ScreenColumn:
		columns := objects(*v, screenoption.ColumnFields)
		for i, c := range *v {
			if c.As == "" {
				columns[i] = c.Of
			}
		}
		return columns, len(columns) > 0
	case *[]protocol.ScreenKey:
		return objects(*v, screenoption.SortFields), len(*v) > 0
	case screenoption.At:
		if len(v.Dates) > 0 {
			return v.Texts(), true
		}
	case *uint32:
		return v, *v != 0
	case schema.Flag:
		return v.Set, f.Text() != ""
	case *[]string:
		return v, len(*v) > 0 // A list of the empty key selects nothing, so it must not be omitted.
	case *bool, *int, *protocol.Params:
		return v, f.Text() != ""
	}
	return f.Text(), f.Text() != ""
}

// encode returns a result of valueOf as JSON. The keys of an object keep their order.
func encode(value any) string {
	var parts []string
	switch v := value.(type) {
	case []field:
		for _, f := range v {
			if value, given := valueOf(f); given || f.Always {
				parts = append(parts, encode(f.Key)+":"+encode(value))
			}
		}
		return "{" + strings.Join(parts, ",") + "}"
	case []any:
		for _, item := range v {
			parts = append(parts, encode(item))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // The operators < and > stay readable.
	if err := encoder.Encode(value); err != nil {
		panic("BUG: cannot encode a field of a table as JSON: " + err.Error())
	}
	return strings.TrimSuffix(text.String(), "\n")
}
