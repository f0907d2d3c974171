package jsontarget

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// wouldSay returns what the model says to a write into these tables, without applying it.
func wouldSay(catalog []*protocol.Table, w *protocol.Write) error {
	m := oracle.New()
	tables := &protocol.PutTables{}
	for _, t := range catalog {
		tables.Tables = append(tables.Tables, *t)
	}
	if len(tables.Tables) > 0 {
		if err := m.Apply(1, &protocol.Write{Tables: tables}); err != nil {
			return err
		}
	}
	return m.Apply(2, w)
}

// saveBodyOf returns the body of a save that says the same as a put, if one does: of one subject,
// one report type and one declare date, in table order, without period and year.
func saveBodyOf(p *protocol.Put) (string, bool) {
	if p == nil || p.Keep != 0 || len(p.IDs) > 0 || len(p.Reports) == 0 {
		return "", false
	}
	first := &p.Reports[0]
	var data []string
	for i := range p.Reports {
		r := &p.Reports[i]
		same := r.Subject == first.Subject && r.Type == first.Type && r.DeclareDate == first.DeclareDate
		if !same || r.Period != "" || r.Year != 0 || slices.ContainsFunc(r.Values, unspeakable) {
			return "", false
		}
		var values []string
		for _, v := range r.Values {
			if protocol.IsMissing(v) {
				values = append(values, "null")
			} else {
				values = append(values, strconv.FormatFloat(v, 'g', -1, 64))
			}
		}
		data = append(data, fmt.Sprintf(`"%v":[%s]`, timeJSON(r.ReportDate), strings.Join(values, ",")))
	}
	if !utf8.ValidString(first.Subject) || !utf8.ValidString(first.Type) {
		return "", false
	}
	head := object{"id": first.Subject, "report_type": first.Type}
	if at := first.DeclareDate; at.Given {
		head["declare_date"] = timeJSON(at.Seconds)
		if protocol.DayStart(at.Seconds) == at.Seconds && at.Seconds >= protocol.MinTime {
			head["declare_date"] = string(protocol.AppendDay(nil, at.Seconds))
		} else if at.Seconds == 0 {
			return "", false
		}
	}
	if p.CreateTime.Given {
		head["createTime"] = string(protocol.AppendTime(nil, p.CreateTime.Seconds))
	}
	if p.UpdateTime.Given {
		head["updateTime"] = p.UpdateTime.Seconds
	}
	text := strings.TrimSpace(head.String())
	return text[:len(text)-1] + `,"data":{` + strings.Join(data, ",") + "}}", true
}

func unspeakable(v float64) bool { return math.IsInf(v, 0) || v != v && !protocol.IsMissing(v) }

// subjectsBodyOf returns the body that upserts the same, if JSON can say it.
func subjectsBodyOf(p *protocol.PutSubjects) (string, bool) {
	if p == nil {
		return "", false
	}
	list := []string{}
	for i := range p.Subjects {
		u := &p.Subjects[i]
		o := object{"subject": u.Key}
		if u.Effective.Given {
			if u.Effective.Seconds < protocol.MinTime || u.Effective.Seconds > protocol.MaxTime {
				return "", false
			}
			o["effective"] = string(protocol.AppendDay(nil, u.Effective.Seconds))
		}
		set := func(field protocol.SubjectField, name string, value any) {
			if u.Set&field != 0 {
				o[name] = value
			}
		}
		set(protocol.FieldName, "name", u.Name)
		set(protocol.FieldStatus, "status", u.Status)
		set(protocol.FieldListingDate, "listing_date", u.ListingDate)
		set(protocol.FieldCategory, "category", u.Category)
		set(protocol.FieldFiscalYearEnd, "fiscal_year_end", u.FiscalYearEnd)
		set(protocol.FieldTopics, "topics", append([]string{}, u.Topics...))
		tags := map[string][]string{}
		for _, tag := range u.Tags {
			tags[tag.Kind] = append(tags[tag.Kind], tag.Text)
		}
		set(protocol.FieldTags, "tags", tags)
		if !utf8.ValidString(fmt.Sprint(u)) {
			return "", false
		}
		list = append(list, o.String())
	}
	return "[" + strings.Join(list, ",") + "]", true
}

// tablesBodyOf returns the body that writes the same tables, if JSON can say it.
func tablesBodyOf(p *protocol.PutTables) (string, bool) {
	if p == nil || !utf8.ValidString(fmt.Sprint(p)) {
		return "", false
	}
	list := []string{}
	for i := range p.Tables {
		t := &p.Tables[i]
		indicators := []object{}
		for _, ind := range t.Indicators {
			o := object{"id": ind.ID, "code": ind.Code, "title": ind.Title, "unit": ind.Unit}
			if ind.Kind > protocol.MeasureNone {
				return "", false
			}
			if ind.Kind != 0 {
				o["kind"] = ind.Kind.String()
			}
			if ind.Shares || ind.NotShares {
				o["shares"] = ind.Shares
			}
			if ind.PerShare || ind.NotPerShare {
				o["per_share"] = ind.PerShare
			}
			if ind.Retired {
				o["retired"] = true
			}
			indicators = append(indicators, o)
		}
		o := object{"name": t.Name, "number": t.Number, "default_report_type": t.DefaultReportType, "indicators": indicators, "series": t.Series}
		o["keep"], o["report_types"], o["amendments"], o["splits"] = t.Keep, t.ReportTypes, t.Amendments.String(), t.Splits
		o["overdue"] = t.Overdue
		if t.Forecasts && t.NoForecasts {
			return "", false
		}
		if t.Forecasts || t.NoForecasts {
			o["forecasts"] = t.Forecasts
		}
		if t.Cadence > protocol.CadenceDay {
			return "", false
		}
		if t.Cadence != 0 {
			o["cadence"] = t.Cadence.String()
		}
		list = append(list, o.String())
	}
	return "[" + strings.Join(list, ",") + "]", true
}

// needsAdoption reports whether the numbers or codes of a write conflict with the catalog. JSON
// cannot say such a write: a server takes its tables for those of another cluster and renumbers
// them (docs/reference/catalog.md, Over HTTP), whereas the native write means its numbers.
func needsAdoption(catalog []*protocol.Table, written []protocol.Table) bool {
	known := slices.Clone(catalog)
	for i := range written {
		t := &written[i]
		if at := slices.IndexFunc(known, func(o *protocol.Table) bool { return o.Name == t.Name }); at >= 0 {
			if t.Number != 0 && (t.Number != known[at].Number || codesConflict(known[at], t)) {
				return true
			}
			continue
		}
		next := uint32(1)
		for _, other := range known {
			if other.Number == t.Number {
				return true
			}
			next = max(next, other.Number+1)
		}
		known = append(known, &protocol.Table{Name: t.Name, Number: cmp.Or(t.Number, next)})
	}
	return false
}

// codesConflict reports whether a written indicator has a numeric code that names another stored
// indicator, or that differs from its own stored code.
func codesConflict(stored, written *protocol.Table) bool {
	return slices.ContainsFunc(written.Indicators, func(in protocol.Indicator) bool {
		numeric := in.Code != "" && strings.Trim(in.Code, "0123456789") == ""
		return numeric && slices.ContainsFunc(stored.Indicators, func(have protocol.Indicator) bool {
			return (have.ID == in.ID) != (have.Code == in.Code || have.ID == in.Code)
		})
	})
}
