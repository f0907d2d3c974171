// Package modeltest builds small roots for the tests of packages that read them.
package modeltest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Table is a table with its reports, each written as "SUBJECT DATE DECLARED TYPE VALUE...". A
// declare date of "-" is absent.
type Table struct {
	protocol.Table
	Reports []string
}

// Time returns the start of a day such as 2024-03-31. It is absent for "" and "-".
func Time(t testing.TB, day string) protocol.Instant {
	t.Helper()
	if day == "" || day == "-" {
		return protocol.Instant{}
	}
	seconds, err := protocol.ParseDay(time.DateOnly, day)
	if err != nil {
		t.Fatal(err)
	}
	return protocol.At(seconds)
}

// Root returns a root whose subject numbers and table slots are the positions of the arguments.
func Root(t testing.TB, subjects []protocol.Subject, tables ...Table) *model.Root {
	t.Helper()
	shared := new(model.Dictionaries)
	b := model.NewBuilder(model.EmptyRoot(shared), 1)
	var catalog []*protocol.Table
	for slot, table := range tables {
		table.Number = uint32(slot + 1)
		catalog = append(catalog, &table.Table)
	}
	b.SetCatalog(model.NewCatalog(catalog, 1))
	names := func(r *protocol.Report) (typ, period uint32, ok bool) {
		return shared.Types.Intern(r.Type), shared.Periods.Intern(r.Period), true
	}
	for _, subject := range subjects {
		number := b.AddSubject(&subject, nil)
		for slot, table := range tables {
			reports := reportsOf(t, subject.Key, table.Reports)
			if len(reports) == 0 {
				continue
			}
			converter := series.Converter{Shapes: &shared.Shapes, Columns: len(table.Indicators), Names: names}
			s, err := converter.Convert(reports, protocol.Stamp{})
			if err != nil {
				t.Fatal(err)
			}
			b.EditTable(slot).Set(number, new(series.Reader).Open(s), nil, 1, series.Earliest)
		}
	}
	b.Finish()
	return b.Root()
}

func reportsOf(t testing.TB, subject string, lines []string) (reports []protocol.Report) {
	t.Helper()
	for _, line := range lines {
		fields := strings.Fields(line)
		if fields[0] != subject {
			continue
		}
		r := protocol.Report{Subject: subject, ReportDate: Time(t, fields[1]).Seconds, DeclareDate: Time(t, fields[2]), Type: fields[3]}
		for _, field := range fields[4:] {
			value, err := strconv.ParseFloat(field, 64)
			if err != nil {
				t.Fatal(err)
			}
			r.Values = append(r.Values, value)
		}
		reports = append(reports, r)
	}
	return reports
}
