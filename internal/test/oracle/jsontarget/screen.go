package jsontarget

import (
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// screenRowJSON is a row of the answer to a screen.
type screenRowJSON struct {
	Subject subjectJSON
	Group   string
	Data    map[string]any
}

// Screen asks a screen in JSON. The types of its columns are the model's: JSON must have values of
// them.
func (t *Target) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	var want protocol.ScreenResult
	direct := t.Model.Screen(q, &want)
	if direct != nil {
		want = protocol.ScreenResult{}
	}
	var data []screenRowJSON
	e, applied, err := t.callWhole("POST", "/api/v2/screen", screenBody(q).String(), &data, direct)
	if err != nil {
		return err
	}
	if data == nil || e.AppliedIndex != applied {
		return fmt.Errorf("screen: data %s, applied_index %d, in the header %d", e.Data, e.AppliedIndex, applied)
	}
	*r = protocol.ScreenResult{Applied: applied, Total: e.Total, Kept: e.Kept, Universe: e.Universe, Unknown: e.Unknown, LeftOut: e.LeftOut,
		Renamed: e.Renamed.list()}
	return addRows(r, data, want.Columns)
}

// addRows adds rows to the answer to a screen, whose columns have the types of others.
func addRows(r *protocol.ScreenResult, data []screenRowJSON, like []protocol.ScreenValues) error {
	for _, column := range like {
		r.Columns = append(r.Columns, protocol.ScreenValues{Name: column.Name, Type: column.Type})
	}
	for _, row := range data {
		s := row.Subject.subject()
		r.Rows = append(r.Rows, protocol.ScreenRow{Subject: s.Key, Name: s.Name, Status: s.Status, ListingDate: s.ListingDate, Category: s.Category,
			Group: row.Group})
		if len(row.Data) != len(r.Columns) {
			return fmt.Errorf("screen: %d columns in %v, want %d", len(row.Data), row.Data, len(r.Columns))
		}
		for i := range r.Columns {
			if err := addJSON(&r.Columns[i], row.Data[r.Columns[i].Name]); err != nil {
				return err
			}
		}
	}
	return nil
}

func screenBody(q *protocol.Screen) object {
	o := object{"where": q.Where, "offset": q.Offset, "limit": q.Limit}
	universe := object{}
	if q.Topic != "" {
		universe["topic"] = q.Topic
	}
	if len(q.Subjects) > 0 {
		universe["subjects"] = q.Subjects
	}
	if q.Selection != (protocol.Selection{}) {
		universe["selection"] = object{}.selection(&q.Selection)["selection"]
	}
	if len(universe) > 0 {
		o["universe"] = universe
	}
	if q.Table != "" {
		o["table"] = q.Table
	}
	if q.At.Given {
		o["at"] = timeJSON(q.At.Seconds)
	}
	o["notices"] = q.Notices
	if q.Today {
		o["universe_at"] = "now"
	}
	if q.KnownAt.Given {
		o["known_at"] = timeJSON(q.KnownAt.Seconds)
	}
	o["among"], o["fresh"], o["report_types"] = q.Among, q.Fresh, q.ReportTypes
	var columns, sort []any
	for _, c := range q.Columns {
		if c.As == "" {
			columns = append(columns, c.Of)
		} else {
			columns = append(columns, object{"as": c.As, "of": c.Of})
		}
	}
	for _, k := range q.Sort {
		key := object{"of": k.Of}
		switch k.Order {
		case protocol.Descending:
		case protocol.Ascending:
			key["order"] = "asc"
		default:
			key["order"] = "upwards"
		}
		sort = append(sort, key)
	}
	o["columns"], o["sort"] = columns, sort
	if q.TopPer != (protocol.TopPer{}) {
		o["top_per"] = object{"by": q.TopPer.By, "limit": q.TopPer.Limit}
	}
	return o
}

// addJSON adds a value to a column, if it has the column's type.
func addJSON(c *protocol.ScreenValues, v any) error {
	number, ok := protocol.Missing, v == nil
	switch c.Type {
	case protocol.ValueText:
		text, isText := v.(string)
		c.Texts, ok = append(c.Texts, text), ok || isText
	case protocol.ValueSet:
		texts, isList := v.([]any)
		set := protocol.TextSet{}
		for _, text := range texts {
			set.Texts = append(set.Texts, fmt.Sprint(text))
		}
		c.Sets, ok = append(c.Sets, set), ok || isList
	case protocol.ValueDate:
		if text, isText := v.(string); isText {
			day, err := time.Parse(time.DateOnly, text)
			number, ok = float64(protocol.DayStart(day.Unix())/protocol.SecondsPerDay), err == nil
		}
	case protocol.ValueCondition:
		if truth, isBool := v.(bool); isBool {
			if number, ok = 0, true; truth {
				number = 1
			}
		}
	default:
		if x, isNumber := v.(float64); isNumber {
			number, ok = x, true
		}
	}
	if c.Type != protocol.ValueText && c.Type != protocol.ValueSet {
		c.Numbers = append(c.Numbers, number)
	}
	if !ok {
		return fmt.Errorf("screen: column %q has %v, which is not of type %d", c.Name, v, c.Type)
	}
	return nil
}
