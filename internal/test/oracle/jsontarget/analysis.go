package jsontarget

import (
	"fmt"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Groups asks for figures of groups in JSON. The types of the columns are the model's.
func (t *Target) Groups(q *protocol.Groups, l *protocol.GroupList) error {
	var want protocol.GroupList
	direct := t.Model.Groups(q, &want)
	if direct != nil {
		want = protocol.GroupList{}
	}
	var data []struct {
		Group string
		Data  map[string]any
	}
	body := screenBody(&q.Screen)
	body["by"] = q.By
	e, applied, err := t.callWhole("POST", "/api/v2/groups", body.String(), &data, direct)
	if err != nil {
		return err
	}
	*l = protocol.GroupList{Applied: applied, Total: e.Total, Ungrouped: e.Ungrouped, Universe: e.Universe, Groups: e.Groups, LeftOut: e.LeftOut}
	for _, column := range want.Columns {
		l.Columns = append(l.Columns, protocol.ScreenValues{Name: column.Name, Type: column.Type})
	}
	for _, row := range data {
		l.Names = append(l.Names, row.Group)
		for i := range l.Columns {
			if err := addJSON(&l.Columns[i], row.Data[l.Columns[i].Name]); err != nil {
				return err
			}
		}
	}
	return nil
}

// Backtest asks a screen at many dates in JSON.
func (t *Target) Backtest(q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	if q.At.Given { // at has the dates
		return t.Direct.(oracletest.Analyst).Backtest(q, r, each)
	}
	var want []protocol.ScreenResult
	direct := t.Model.Backtest(q, r, func() error {
		want = append(want, *r)
		return nil
	})
	var data []struct {
		At                             string
		Total, Kept, Universe, Unknown int
		LeftOut                        int    `json:"left_out"`
		AppliedIndex                   uint64 `json:"applied_index"`
		Data                           []screenRowJSON
		Renamed                        renamedJSON
	}
	body, dates := screenBody(&q.Screen), []any{}
	for _, date := range q.Dates {
		dates = append(dates, timeJSON(date))
	}
	body["at"] = dates
	switch q.Known {
	case protocol.KnownUnsaid:
	case protocol.KnownByDay:
		if !q.KnownAt.Given { // JSON cannot name a day and omit it, so another invalid value stands in.
			body["known_at"] = "soon"
		}
	case protocol.KnownAtDate:
		body["known_at"] = fmt.Sprintf("at%+dd", q.Lag)
	case protocol.KnownLatest:
		body["known_at"] = "latest"
	default:
		body["known_at"] = "soon"
	}
	e, _, err := t.callWhole("POST", "/api/v2/screen/dates", body.String(), &data, direct)
	if err != nil {
		return err
	}
	for i, date := range data {
		if day := string(protocol.AppendDay(nil, q.Dates[i])); date.At != day || i >= len(want) {
			return fmt.Errorf("back-test: date %d of %d is %s, want %s", i, len(want), date.At, day)
		}
		*r = protocol.ScreenResult{Applied: date.AppliedIndex, Total: date.Total, Kept: date.Kept, Universe: date.Universe, Unknown: date.Unknown,
			LeftOut: date.LeftOut, Renamed: date.Renamed.list()}
		if err := addRows(r, date.Data, want[i].Columns); err != nil {
			return err
		}
		if err := each(); err != nil {
			return err
		}
	}
	if e.Error != nil {
		return protocol.Errorf(protocol.CodeBadRequest, "%s", e.Error.Detail)
	}
	return nil
}

// Explain asks for an explanation in JSON. The types of the parts are the model's.
func (t *Target) Explain(q *protocol.Explain, x *protocol.Explanation) error {
	var want protocol.Explanation
	direct := t.Model.Explain(q, &want)
	if direct != nil {
		want = protocol.Explanation{}
	}
	var data []struct {
		In, Expression string
		Depth, Column  int
		Value          any
		Failed         bool
		ReportDate     string `json:"report_date"`
		DeclareDate    string `json:"declare_date"`
		ReportType     string `json:"report_type"`
	}
	body := screenBody(&q.Screen)
	body["subject"] = q.Subject
	delete(body, "notices")
	e, applied, err := t.callWhole("POST", "/api/v2/explain", body.String(), &data, direct)
	if err != nil {
		return err
	}
	s := e.Subject.subject()
	*x = protocol.Explanation{Applied: applied, Member: e.InUniverse, Reported: e.Reported, Passes: e.Passes, ExcludedBy: e.ExcludedBy,
		Subject: protocol.ScreenRow{Subject: s.Key, Name: s.Name, Status: s.Status, ListingDate: s.ListingDate, Category: s.Category, Group: e.Group}}
	if len(data) != len(want.Parts) {
		return fmt.Errorf("explain: %d parts, want %d", len(data), len(want.Parts))
	}
	for i, part := range data {
		p := protocol.ExplainedPart{In: part.In, Depth: part.Depth, Column: part.Column, Failed: part.Failed, ReportType: part.ReportType,
			ReportDate: dayOf(part.ReportDate), DeclareDate: dayOf(part.DeclareDate),
			Value: protocol.ScreenValues{Name: part.Expression, Type: want.Parts[i].Value.Type}}
		if err := addJSON(&p.Value, part.Value); err != nil {
			return err
		}
		x.Parts = append(x.Parts, p)
	}
	return nil
}

// dayOf reads a day; "" = none.
func dayOf(text string) protocol.Instant {
	if day, err := time.Parse(time.DateOnly, text); err == nil {
		return protocol.At(day.Unix())
	}
	return protocol.Instant{}
}
