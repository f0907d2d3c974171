package feedconfig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/record"
	"github.com/kamaitachi/kamaitachi/internal/base/spanname"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/detect"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/importer"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Roles of columns that only databases usually have.
var (
	reportType = detect.Role{"reporttype", "form", "formtype", "periodtype"}
	changedAt  = detect.Role{"updatedat", "modifiedat", "changedat", "lastmodified", "updatetime"}
	createdAt  = detect.Role{"createdat", "insertedat", "loadedat", "createtime"}
	dailyDate  = detect.Role{"day", "tradedate"}
)

// reports proposes the feed of a table that has subjects, dates and values; nil = it lacks them.
func (p *proposal) reports(ctx context.Context, t *table) (*section, error) {
	dates := t.names(func(c sqldb.Column) bool {
		return isTime(c) && changedAt.Rank(c.Name) < 0 && createdAt.Rank(c.Name) < 0 || detect.Date.Rank(c.Name) >= 0 && len(t.names(isTime)) == 0
	})
	values, link := t.names(t.isValue), p.link(t)
	subject := t.ticker()
	if link != nil {
		subject = link.Columns[0]
	}
	if subject == "" || len(dates) == 0 || len(values) == 0 || p.isReferenced(t) && p.commonLink().Table == t.name {
		return nil, nil
	}
	s := &section{table: t, name: p.newName(t.name), link: link}
	s.identify("subject", subject)
	declared := detect.DeclareDate.Best(dates)
	if len(dates) > 1 {
		dates = slices.DeleteFunc(dates, func(name string) bool { return name == declared })
	}
	date := detect.Date.Best(dates)
	if len(dates) == 1 {
		date = dates[0]
	} else if date == "" {
		s.set("date", undecided, check+"the end of the period: "+strings.Join(dates, " or "))
		s.open, s.used = true, slices.Concat(s.used, values, dates)
		return s, nil
	}
	if s.identify("date", date); declared != date {
		s.identify("declare-date", declared)
	}
	typ := reportType.Best(t.names(isText))
	s.identify("report-type", typ)
	if label, value := detect.Indicator.Best(t.names(isText)), detect.Value.Best(values); label != "" && value != "" {
		s.identify("indicator", label)
		s.set("value", value, "each row is one value")
		values = []string{value}
	}
	s.used = append(s.used, values...)
	if !slices.ContainsFunc(t.keys, func(k sqldb.Key) bool {
		return k.Table == "" && !slices.ContainsFunc(k.Columns, func(name string) bool { return !slices.Contains(s.identity, name) })
	}) {
		s.notes = append(s.notes, check+"no two rows may share "+strings.Join(s.identity, ", ")+", and no unique index says so.")
	}
	rows, err := t.sample(ctx, p.db, subject, date, cmp.Or(declared, date), cmp.Or(typ, subject))
	if s.describeDates(date, rows); typ != "" {
		s.describeSeries(typ, rows)
	}
	return s, err
}

// describeDates sets the cadence and the zone. rows start with the subject and the two dates.
func (s *section) describeDates(date string, rows [][]string) {
	var reports []protocol.Report
	local := len(rows) == 0
	for _, row := range rows {
		if day, err := new(cells.Layout).Parse(row[1][:min(len(row[1]), len(time.DateOnly))]); err == nil {
			reports = append(reports, protocol.Report{Subject: row[0], ReportDate: day})
		}
		local = local || len(row[1]) == len(time.DateTime) || len(row[2]) == len(time.DateTime)
	}
	cadence, comment := importer.CadenceOf(reports), ""
	if cadence == protocol.CadenceUnknown {
		if cadence, comment = protocol.CadenceQuarter, check+"too few rows to tell: quarter, month or day"; dailyDate.Rank(date) >= 0 {
			cadence = protocol.CadenceDay
		}
	}
	if s.set("cadence", cadence.String(), comment); local {
		s.set("time-zone", "UTC", check+"the zone of times that have none")
	}
}

// describeSeries sets the series. rows end with the report type.
func (s *section) describeSeries(column string, rows [][]string) {
	types := map[string]bool{}
	for _, row := range rows {
		types[row[len(row)-1]] = true
	}
	if types["10-K"] || types["10-Q"] {
		types["10-K"], types["10-Q"] = true, true
	}
	var series protocol.Series
	var unknown []string
	names := slices.Sorted(maps.Keys(types))
	for _, typ := range names {
		if months := spanname.Among(typ, names); months > 0 && len(series) < protocol.MaxSpans {
			series = append(series, protocol.Span{Type: typ, Months: months})
		} else if typ != "" && len(unknown) < protocol.MaxSpans {
			unknown = append(unknown, typ)
		}
	}
	slices.SortStableFunc(series, func(a, b protocol.Span) int { return a.Months - b.Months })
	if len(series) > 0 {
		s.set("series", series.String(), "the months that each report type spans")
	}
	if len(series) == 0 || len(unknown) > 0 {
		s.notes = append(s.notes, fmt.Sprintf("%sadd the values of %s that form one time series, as in series = quarter:3m, annual:12m. Not placed: %q",
			check, column, unknown))
	}
}

// link returns the foreign key that most probably leads to a table's subjects; nil = it names them
// itself, or has none.
func (p *proposal) link(t *table) (best *sqldb.Key) {
	for i, k := range t.keys {
		other := p.table(k.Table)
		if other == nil || other == t || len(k.Columns) > 1 || slices.Contains(t.names(isTime), k.Columns[0]) {
			continue
		}
		if (t.ticker() == "" || t.ticker() == k.Columns[0] || other.rank() <= t.rank()) && (best == nil || other.rank() < p.table(best.Table).rank()) {
			best = &t.keys[i]
		}
	}
	return best
}

// subjects proposes the feeds of the table that a foreign key refers to: its attributes, and its
// numbers.
func (p *proposal) subjects(link *sqldb.Key) []*section {
	t := p.table(link.Table)
	s := &section{table: t, name: p.newName(t.name), identity: []string{link.Target}}
	ticker, comment := t.ticker(), "a change renames the subject"
	if ticker == "" {
		unique := t.names(func(c sqldb.Column) bool { return isText(c) && t.isUnique(c.Name) && c.Name != "name" })
		ticker, comment = append(unique, link.Target)[0], check+"the column with the keys of subjects"
	}
	s.used = append(s.used, link.Target, ticker)
	if s.keyed = ticker != link.Target; s.keyed {
		s.set("id", link.Target, "other tables refer to a subject by this column")
	} else if t.ticker() != "" {
		comment = ""
	}
	s.set("subject", ticker, comment)
	for _, c := range t.columns {
		switch {
		case slices.Contains(s.used, c.Name):
		case slices.Contains([]string{"name", "status", "category", "topics", "listing_date"}, c.Name),
			c.Name == "fiscal_year_end" && c.Kind.IsNumber():
			s.used = append(s.used, c.Name)
		case (isText(c) || c.Kind == sqldb.List || c.Kind == sqldb.Set) && protocol.CheckName(c.Name) == nil:
			s.tags = append(s.tags, c.Name)
		}
	}
	values := t.names(func(c sqldb.Column) bool { return t.isValue(c) && !slices.Contains(s.used, c.Name) })
	if len(values) == 0 {
		return []*section{s}
	}
	numbers := &section{table: t, name: p.newName(s.name + "_numbers"), used: values}
	numbers.identify("subject", link.Target)
	numbers.refer(s)
	if s.keyed {
		numbers.set("table", s.name, "in formulas: "+s.name+"."+values[0])
	}
	numbers.set("dated-by", record.ByCommit, "each value counts from the day on which it changes")
	return []*section{s, numbers}
}
