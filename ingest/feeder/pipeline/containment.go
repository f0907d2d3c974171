package pipeline

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file decides what a bad row does to the table, for copies and changes of all kinds of feed.
// The fault stays with the row's subject and its dates:
//
//   - A bad cell makes only its value missing. The row keeps its report, even without any value, so
//     that an older report does not take its place.
//   - A row without a valid identity is skipped. If it may be its subject's current report, the
//     values of that subject's newest report are withheld.
//
// Two faults make results wrong instead of missing, so they delay the table: a lost split ratio
// leaves figures unadjusted, and an older report passes for a row beyond its subject's limit.

// beyondLimit stands for the indicators that a row beyond its subject's limit loses. No indicator
// has this name.
const beyondLimit = ""

// uncontainedSince returns Findings.SkipsSince, given its stored value. That value stays until a
// comparison has found the bad rows of an earlier feeder.
func (f *Feed) uncontainedSince(stored int64) int64 {
	switch {
	case f.bad.loses(beyondLimit) || slices.ContainsFunc(f.ratios, f.bad.loses):
		return cmp.Or(stored, time.Now().Unix())
	case f.bad.unknown > 0:
		return stored
	}
	return 0
}

// splitRatios returns the IDs and codes of a table's indicators that any table has as its splits.
func splitRatios(catalog *protocol.Catalog, table string) (names []string) {
	at := slices.IndexFunc(catalog.Tables, func(t *protocol.Table) bool { return t.Name == table })
	for _, t := range catalog.Tables {
		id, isOwn := strings.CutPrefix(t.Splits, table+".")
		if !isOwn || at < 0 {
			continue
		}
		names = append(names, id)
		for _, in := range catalog.Tables[at].Indicators {
			if in.ID == id && in.Code != "" {
				names = append(names, in.Code)
			}
		}
	}
	return names
}

// convert turns a row into a record. usable says that rec has the row, which then lacks its bad
// cells. bad names the first fault, and the row by its identity: a row number means nothing in a
// database. For a bad row, convert also sets p.lost.
func (p *Plan) convert(row *dataset.Row, rec *dataset.Record) (bad *dataset.RowError, usable bool) {
	err := p.convertWhole(row, rec)
	if err == nil {
		return nil, true
	}
	bad, _ = errors.AsType[*dataset.RowError](err) // There is no other kind.
	if bad.Skip {
		return bad, false
	}
	bad.Reason = fmt.Errorf("%w; the row has %s", bad.Reason, p.describe(row, p.Key))
	p.lost = nil
	rest := dataset.Row{Line: row.Line, Fields: slices.Clone(row.Fields), Types: row.Types}
	for ; err != nil; err = p.convertWhole(&rest, rec) {
		field := p.BadField()
		if field < 0 || len(rest.Fields[field]) == 0 || slices.Contains(p.Key, field) || slices.Contains(p.subject, field) {
			p.lost = p.IndicatorsOf(row, p.Mapped...)
			return bad, false
		}
		p.lost = append(p.lost, p.IndicatorsOf(row, field)...)
		rest.Fields[field] = nil
	}
	if rec.Empty {
		rec.Empty, rec.NoReport = false, false
	}
	return bad, true
}

// convertWhole fails for a row with any fault.
func (p *Plan) convertWhole(row *dataset.Row, rec *dataset.Record) error {
	if err := p.Convert(row, rec); err != nil {
		return err
	}
	if p.marker.isMarked(row) {
		p.marker.mark(rec)
	}
	if u := &rec.Attributes; p.HasReports() && u.Set&protocol.FieldTopics != 0 && !u.Effective.Given {
		u.TopicMode = protocol.AddTopics // A feed of reports does not own its subjects' topics.
	}
	if p.keyTag != "" {
		return p.identify(row, rec)
	}
	return p.ReadMembership(row, rec)
}

// doubts has, for each subject with skipped rows, the latest report date that those rows may have.
// Subjects are spelled as in changes.
type doubts map[string]int64

// doubtOf returns the subject of a skipped row, and the latest report date that the row may have.
// The subject is "" if the row puts no report in doubt.
func (f *Feed) doubtOf(p *Plan, row *dataset.Row) (subject string, until int64) {
	if !p.HasReports() || f.DatedBy != "" { // Such a row ends its subject's history anyway.
		return "", 0
	}
	defer p.spellReference(row)()
	place, misplaced := p.Misplaced(row)
	switch {
	case !misplaced:
		return "", 0
	case place.ReportDate.Given:
		return f.spelling(place.Subject), place.ReportDate.Seconds
	}
	return f.spelling(place.Subject), protocol.MaxTime
}

// add notes a result of doubtOf.
func (d *doubts) add(subject string, until int64) {
	if before, known := (*d)[subject]; subject == "" || known && before >= until {
		return
	}
	if *d == nil {
		*d = doubts{}
	}
	(*d)[subject] = until
}

// regularGap is the longest average distance between the days of a subject that reports regularly
// (docs/reference/as-of.md#tables-of-events).
const regularGap = 8 * protocol.SecondsPerDay

// withheldDate returns the report date whose values are withheld from a subject that has good rows
// of some dates, and skipped rows up to another date. Events such as splits are never withheld,
// because a later event does not supersede them.
func (p *Plan) withheldDate(dates iter.Seq[int64], until int64) protocol.Instant {
	sorted := slices.Compact(slices.Sorted(dates))
	if len(sorted) == 0 {
		return protocol.Instant{}
	}
	gaps := len(sorted) - 1
	newest := sorted[gaps]
	areEvents := p.Market().Daily && (gaps == 0 || newest-sorted[0] > int64(gaps)*regularGap)
	return protocol.Instant{Given: newest <= until && !areEvents, Seconds: newest}
}
