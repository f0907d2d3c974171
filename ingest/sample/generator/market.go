package generator

import (
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Defaults and bounds of Options.
const (
	DefaultSubjects   = 5_000
	DefaultQuarters   = 24
	DefaultIndicators = 6
	MaxSubjects       = 99_999_999 // eight digits
	MaxQuarters       = 400
)

// Topic is the topic of every subject of a made-up market.
const Topic = "stock_a_listing_pool"

// Options are the size and the seed of a made-up market. The zero value is the default market
// with seed 0.
type Options struct {
	Subjects   int    // default 5,000; keys 33:00000001 and on
	Quarters   int    // default 24; the last ends 2023-12-31
	Indicators int    // default 6, those of the reference; further ones are indicator_007 and on
	Seed       uint64 // the same seed gives the same bytes, on every machine
}

// Validate returns an error that names the first option out of its bounds.
func (o *Options) Validate() error {
	for _, v := range []struct {
		name           string
		value, maximum int
	}{
		{"subjects", o.Subjects, MaxSubjects}, {"quarters", o.Quarters, MaxQuarters},
		{"indicators", o.Indicators, protocol.MaxIndicators},
	} {
		if v.value < 0 || v.value > v.maximum {
			return fmt.Errorf("%w: %s = %d: expected 0 (the default) to %d", dataset.ErrOptions, v.name, v.value, v.maximum)
		}
	}
	return nil
}

func (o Options) withDefaults() Options {
	for _, v := range []struct {
		value   *int
		standby int
	}{
		{&o.Subjects, DefaultSubjects}, {&o.Quarters, DefaultQuarters}, {&o.Indicators, DefaultIndicators},
	} {
		if *v.value == 0 {
			*v.value = v.standby
		}
	}
	return o
}

// marketIndicators are the first indicators of a market, in the order of table 1.
var marketIndicators = []string{protocol.OperatingIncome, "parent_holder_net_profit", "total_operating_cost", "net_profit",
	"operating_profit", "total_profit"}

// marketTag is the kind of the tags of a market. Every twelfth subject has the first concept, and
// many have more.
const marketTag = "concept"

var concepts = []string{"internet finance", "new energy", "robots", "cloud computing", "biomedicine", "smart grid",
	"rare earths", "high-speed rail", "5G", "chips", "water works", "old-age care"}

// Market is a made-up market: a Source that also yields its subjects one by one. None of its
// figures is real. Subject i is the same for any number of subjects. It is not safe for concurrent
// use.
//
// Sizes are log-uniform, quarters seasonal, and one report in 33 is restated. One value in 25 is
// missing, except of the first two indicators. One subject in ten has no declare dates except those
// of restatements.
type Market struct {
	stream
	o       Options
	ids     []string
	dates   []quarter
	subject protocol.Subject
	reports []protocol.Report
	values  []float64
	next    int // report of the current subject that Next yields
	number  int // of the current subject, from 1
}

// quarter is one period end.
type quarter struct {
	end    int64
	period string
	year   int32
	season float64
}

// periodCodes and seasons of the quarters that end in March, June, September, December.
var (
	periodCodes = [4]string{"596004", "596003", "596002", "596001"}
	seasons     = [4]float64{0.85, 0.97, 1.01, 1.17}
)

// lastMarketYear is the year in which the quarters end.
const lastMarketYear = 2023

// New returns a made-up market.
func New(o Options) (*Market, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	m := &Market{o: o.withDefaults()}
	for i := range m.o.Indicators {
		if i < len(marketIndicators) {
			m.ids = append(m.ids, marketIndicators[i])
		} else {
			m.ids = append(m.ids, fmt.Sprintf("indicator_%03d", i+1))
		}
	}
	for i := range m.o.Quarters {
		back := m.o.Quarters - 1 - i
		q := 3 - back%4
		year := lastMarketYear - back/4
		span, ok := times.Quarter(year, q+1)
		if !ok {
			panic("BUG: a quarter of a year that is not in the calendar")
		}
		m.dates = append(m.dates, quarter{end: span.Date(), period: periodCodes[q], year: int32(year), season: seasons[q]})
	}
	return m, nil
}

// Generate writes a made-up market as canonical CSV.
func Generate(w io.Writer, o Options) error {
	m, err := New(o)
	if err != nil {
		return err
	}
	return m.Print(w, dataframe.NewCSV())
}

// marketPage is how many rows are printed at a time.
const marketPage = 1_000

// Print writes the rest of the market in a form that a Source reads.
func (m *Market) Print(w io.Writer, e dataframe.Encoder) error {
	layout := dataframe.Layout{Kinds: []string{marketTag}}
	for _, id := range m.ids {
		layout.Indicators = append(layout.Indicators, protocol.Indicator{ID: id})
	}
	rows := dataframe.NewReports(layout)
	text := e.Begin(nil, &rows.Frame)
	for more := true; more; {
		if more = m.Advance(); more {
			m.appendTo(rows)
		}
		if more && rows.Rows < marketPage {
			continue
		}
		if text = e.Append(text, &rows.Frame); !more {
			text = e.End(text)
		}
		if _, err := w.Write(text); err != nil {
			return err
		}
		text = text[:0]
		rows.Empty()
	}
	return nil
}

// appendTo appends the current subject and its reports.
func (m *Market) appendTo(rows *dataframe.Reports) {
	s := m.subject
	s.Topics = slices.Clone(s.Topics) // that of m is used again
	for i := range m.reports {
		r := &m.reports[i]
		rows.Report(&s, i == 0, &protocol.Head{ReportDate: r.ReportDate, DeclareDate: r.DeclareDate, Type: r.Type, Period: r.Period, Year: r.Year})
		for c, v := range r.Values {
			values := rows.Values(c)
			*values = append(*values, v)
		}
	}
}

// Columns names the indicators.
func (m *Market) Columns() []string { return m.ids }

// Created returns nothing: the sink checks the indicators.
func (m *Market) Created() []string { return nil }

// Keep returns 0: a row has every field of its report.
func (m *Market) Keep() protocol.Keep { return 0 }

// Progress counts subjects.
func (m *Market) Progress() (done, total int64) { return int64(m.number), int64(m.o.Subjects) }

// Next yields the next report. The first report of a subject has its attributes.
func (m *Market) Next(rec *dataset.Record) error {
	if m.next == len(m.reports) && !m.Advance() {
		return io.EOF
	}
	*rec = dataset.Record{Report: m.reports[m.next]}
	if m.next == 0 {
		rec.Attributes = protocol.SubjectUpdate{Subject: m.subject, Set: protocol.FieldName | protocol.FieldStatus |
			protocol.FieldListingDate | protocol.FieldCategory | protocol.FieldTopics | protocol.FieldTags}
	}
	m.next++
	return nil
}

// Subject returns the current subject and its reports, by date and then by declaration. They are
// valid until Advance.
func (m *Market) Subject() (*protocol.Subject, []protocol.Report) { return &m.subject, m.reports }

// Advance makes up the next subject. It returns false after the last one.
func (m *Market) Advance() bool {
	if m.number == m.o.Subjects {
		return false
	}
	m.number++
	m.random.Seed(m.o.Seed, uint64(m.number))
	m.describe()
	m.report()
	m.next = 0
	return true
}

// subjectKey returns the key of a subject, counted from 1.
func subjectKey(number int) string {
	digits := strconv.Itoa(number)
	return "33:" + "00000000"[len(digits):] + digits
}

// describe makes up the attributes.
func (m *Market) describe() {
	s := protocol.NewSubject(subjectKey(m.number))
	s.Name = m.companyName()
	s.ListingDate = fmt.Sprintf("%d-%02d-%02d", 1991+m.below(26), 1+m.below(12), 1+m.below(28))
	s.Topics = append(m.subject.Topics[:0], Topic)
	s.Tags = append(m.subject.Tags[:0], protocol.Tag{Kind: marketTag, Text: concepts[(m.number-1)%len(concepts)]})
	for range m.below(3) {
		tag := protocol.Tag{Kind: marketTag, Text: concepts[m.below(len(concepts))]}
		if tag != s.Tags[0] && tag != s.Tags[len(s.Tags)-1] {
			s.Tags = append(s.Tags, tag)
		}
	}
	m.subject = s
}
