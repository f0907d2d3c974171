package importer

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrAmbiguous means that valid rows would probably not be stored as they are meant. The error that
// wraps it names the cause, and the flag that states what is meant.
var ErrAmbiguous = errors.New("ambiguous input")

func ambiguous(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrAmbiguous, fmt.Sprintf(format, args...))
}

// Intent makes an import fail with ErrAmbiguous before it writes the batch in which it finds a
// probable mistake. After a dry run, that is before it writes anything. The flags that settle a
// doubt are in the Form of Options.Mapping. A feed has no Intent, since it must equal its source.
type Intent struct {
	// File names the source in the errors of rows.
	File string
	// Keys has the stored subjects, and those of the import's earlier files. It is required.
	Keys *Keys
	// Stream says that rows are written as they arrive, so that a later row corrects an earlier
	// row.
	Stream bool
	// Checked says that the rows need no comparison with the stored reports, because a dry run has
	// made it, or because a mirror removes those reports.
	Checked bool
	// EmptyClears lets an empty row of a daily table clear its stored report.
	EmptyClears bool
	// PreferredTypes become the default report types of an existing table without any, if the rows
	// need them.
	PreferredTypes []string
	// Owned is the rejection of any report, if the table belongs to a feed.
	Owned error
}

// judge is the state of an import that has an Intent.
type judge struct {
	Intent
	form dataset.Form

	totals totals
	empty  []emptyRow // These rows belong to the current batch.
	types  hashSet    // It has the report type of each subject and date, as a place in typeNames.

	typeNames   []string
	probed      map[string]int // It counts the rows of each type that were compared with the table.
	comparesAll bool
	hasCadence  bool // The cadence of the rows has been judged.
}

// newJudge returns nil if the options have no Intent.
func newJudge(o *Options) *judge {
	if o.Intent == nil {
		return nil
	}
	return &judge{Intent: *o.Intent, form: o.Mapping.Form(), types: hashSet{limit: maxTypedDates}, probed: map[string]int{}}
}

// errZeroDate is the reason for a report date that many programs write for no date.
var errZeroDate = errors.New("0 is no date; correct it, or write 1970-01-01 if that day is meant")

// judgeRow returns a *dataset.RowError for a row that must not be stored, or ErrAmbiguous.
func (i *importer) judgeRow(rec *dataset.Record) error {
	j, key := i.judge, rec.Report.Subject
	if rec.ZeroDate {
		return &dataset.RowError{File: j.File, Line: rec.Line, Column: protocol.ReportDateField, Value: "0", Reason: errZeroDate}
	}
	if key != i.seen.last.text && !j.form.ExactKeys {
		known, err := j.Keys.admit(i.ctx, key, !rec.NoReport || rec.Empty)
		if j.Stream && errors.Is(err, ErrAmbiguous) { // One message must not end a pipe that may skip rows.
			return &dataset.RowError{File: j.File, Line: rec.Line, Column: "subject", Reason: err}
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", rec.Line, err)
		}
		if known.statistic != dataset.NoStatistic {
			j.totals.consider(key, known.statistic)
		}
	}
	if j.totals.add(rec, i.current) {
		return j.summaryError(rec)
	}
	if rec.Overwritten > 0 && i.o.rejectsConflicts() {
		return newConflict(&rec.Report, rec.Line)
	}
	return nil
}

// judgeBatch examines a finished batch, before its indicators are created.
func (i *importer) judgeBatch(b *batch) error {
	if i.judge == nil || i.window.replaying {
		return nil
	}
	if i.judge.Owned != nil && len(b.put.Reports) > 0 {
		return i.judge.Owned
	}
	if err := cmp.Or(i.judgeSpellings(), i.judgeIndicators(b), i.judgeTypes(b)); err != nil {
		return err
	}
	if i.judge.Checked || i.table.Number == 0 || i.o.Instants == nil || len(b.put.Reports) == 0 {
		return nil
	}
	if err := i.judgeCadence(b); err != nil {
		return err
	}
	return i.judgeStored(b)
}

// judgeSpellings rejects a new indicator that is probably another spelling of a stored or new one.
// The source has joined the spellings that it can, so these are columns of their own.
func (i *importer) judgeSpellings() error {
	created := i.src.Created()
	if i.put == len(created) {
		return nil
	}
	names := map[string]string{}
	for _, in := range i.o.Table.Indicators {
		if !in.Retired {
			names[dataset.Spelling(in.ID)], names[dataset.Spelling(in.Code)] = in.ID, in.ID
		}
	}
	meant := func(id string) bool {
		return !slices.Contains(created, id) || i.o.Mapping.MapsTo(id) || dataset.Describes(i.o.About, id)
	}
	for _, id := range created {
		spelling := dataset.Spelling(id)
		if other, ok := names[spelling]; ok && !(meant(id) && meant(other)) {
			return ambiguous("the new indicator %q differs from %q only in letter case, width or Unicode form; if they are the same, use "+
				"one spelling; if they are different, name both indicators in a mapping (-map)", id, other)
		}
		names[spelling] = id
	}
	return nil
}

// judgeIndicators rejects a new indicator that seems to hold the declare dates or the report types
// which the rows lack. An indicator that the user has described is meant as such.
func (i *importer) judgeIndicators(b *batch) error {
	if i.o.About != nil || len(b.put.Reports) == 0 {
		return nil
	}
	for _, id := range i.src.Created() {
		column := slices.Index(b.put.IDs, id)
		if column < 0 || i.o.Mapping.MapsTo(id) {
			continue
		}
		like, quoted := dataset.LikeColumn(id), shellword.Quote(id)
		hasDates := func(r *protocol.Report) bool { return !r.DeclareDate.Given && isDate(valueAt(r.Values, column)) }
		hasTypes := func(r *protocol.Report) bool { return r.Type == "" && isCode(valueAt(r.Values, column)) }
		switch {
		case (like == "declare_date" || colkind.Names("declare-date").Has(id)) && b.allValues(column, hasDates):
			return ambiguous("the column %q would become an indicator, but seems to have the publication dates; add -declare-date %s, "+
				"or name its indicator in a mapping (-map)", id, quoted)
		case like == "report_type" && b.allValues(column, hasTypes):
			return ambiguous("the column %q would become an indicator, but seems to have the report types; add -report-type %s, "+
				"or name its indicator in a mapping (-map)", id, quoted)
		}
	}
	return nil
}

// allValues reports whether a column has a value other than 0, and each report with such a value
// passes a test.
func (b *batch) allValues(column int, test func(*protocol.Report) bool) (found bool) {
	for n := range b.put.Reports {
		r := &b.put.Reports[n]
		if v := valueAt(r.Values, column); v == 0 || math.IsNaN(v) {
			continue
		}
		if !test(r) {
			return false
		}
		found = true
	}
	return found
}

// isDate reports whether a number is written like a day or a Unix time.
func isDate(v float64) bool {
	const firstDay = 1900_01_01
	_, err := times.Parse(fmt.Sprintf("%.0f", v))
	return v >= firstDay && v == math.Trunc(v) && err == nil
}

func isCode(v float64) bool { return v > 0 && v == math.Trunc(v) }
