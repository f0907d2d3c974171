package pipeline

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/source"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// Reader is the result of a query as a dataset.Source, with one record for each row. A row with
// bad cells gives an error, and then the record of its other cells.
type Reader struct {
	*Plan
	feed  *Feed
	rows  *sqldb.Rows
	Row   dataset.Row              // the last one that was read
	OnRow func(*dataset.Row) error // may be nil
	bad   badRows

	salvaged *dataset.Record // Next returns this rest of a bad row after that row's error.
	flawed   bool            // The last record was such a rest.
	salvages int             // This many rows have given both an error and a record.

	partial   bool   // a poll has read only some rows from the source
	scope     *scope // of a poll of reports by checksums; otherwise nil
	contested bool   // ORDER BY has decided between rows of one identity

	repeats repeats
	ended   importer.Cleared // see noteEnded

	newest map[string]int64 // collects the last report date of each subject; may be nil
}

// Read starts a query of the source. The caller closes the reader.
func (f *Feed) Read(ctx context.Context, q source.Query) (*Reader, error) {
	rows, err := f.startQuery(ctx, q)
	if err != nil {
		return nil, err
	}
	return f.newReader(ctx, rows)
}

func (f *Feed) startQuery(ctx context.Context, q source.Query) (*sqldb.Rows, error) {
	q.Unfiltered = f.Slot != ""
	return f.Origin.Read(ctx, f.Relation(), q)
}

// newReader takes over a result, and closes it after an error.
func (f *Feed) newReader(ctx context.Context, rows *sqldb.Rows) (*Reader, error) {
	p, err := f.Mapper.NewPlan(ctx, rows.Columns)
	if err == nil && f.References == "" {
		err = rows.KeepStoredCodes(ctx, f.Mapping, f.Record.Subjects, f.Warn.Once)
	}
	if err != nil {
		return nil, errors.Join(err, rows.Close())
	}
	return &Reader{Plan: p, feed: f, rows: rows}, nil
}

// Describe returns the plan of the source without reading its rows.
func (f *Feed) Describe(ctx context.Context) (*Plan, error) {
	r, err := f.Read(ctx, source.Query{NoRows: true})
	if err != nil {
		return nil, err
	}
	r.Close()
	return r.Plan, nil
}

// Inspect is Describe, and also finds out how IDs compare. It fails if a column has vanished.
func (f *Feed) Inspect(ctx context.Context) (*Plan, error) {
	p, err := f.Describe(ctx)
	if err == nil {
		err = f.inspectIDs(ctx, p)
	}
	if err == nil {
		err = f.losses.check(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	return p, nil
}

// ReadAll reads all rows, in an exported snapshot unless that is "". The values of a report in long
// format arrive together.
func (f *Feed) ReadAll(ctx context.Context, snapshot string) (*Reader, error) {
	q := source.Query{Snapshot: snapshot}
	if f.Mapping.IsLong() {
		p, err := f.Describe(ctx)
		if err != nil {
			return nil, err
		}
		q.Adjacent = p.adjacent()
	}
	return f.Read(ctx, q)
}

// adjacent returns the columns that bring the rows of each report in long format together; nil for
// other formats.
func (p *Plan) adjacent() []sqldb.Column {
	switch {
	case !p.IsLong():
		return nil
	case p.Market().Zone.Given(): // see longDaysReader
		return p.columnsAt(slices.Concat(p.subject, p.Key))
	}
	return p.columnsAt(p.Key)
}

// Close ends the query.
func (r *Reader) Close() { _ = r.rows.Close() } // nothing was written

// NextRow reads the next row into r.Row.
func (r *Reader) NextRow() error {
	err := r.rows.NextRow(&r.Row)
	if err == io.EOF && r.scope.widen() {
		return errOtherSpelling
	}
	if err == nil && r.OnRow != nil {
		err = r.OnRow(&r.Row)
	}
	return err
}

// Next implements dataset.Source.
func (r *Reader) Next(rec *dataset.Record) error {
	if r.flawed = r.salvaged != nil; r.flawed {
		*rec, r.salvaged = *r.salvaged, nil
	} else if err := r.convertNext(rec); err != nil {
		return err
	}
	r.feed.Warn.times.add(rec.Timing)
	id := rec.Report.Subject
	if d := r.feed.Keys.directory; d != nil {
		rec.Report.Subject = d.Key(rec.Report.Subject)
		rec.Attributes.Key = rec.Report.Subject
	}
	r.scope.noteRow(id, rec.Report.Subject)
	if r.newest != nil && !rec.NoReport {
		if date, ok := r.newest[rec.Report.Subject]; !ok || date < rec.Report.ReportDate {
			r.newest[strings.Clone(rec.Report.Subject)] = rec.Report.ReportDate
		}
	}
	return nil
}

// convertNext reads and converts a row, and notes its fault.
func (r *Reader) convertNext(rec *dataset.Record) error {
	if err := r.NextRow(); err != nil {
		return err
	}
	bad, usable := r.convert(&r.Row, rec)
	switch {
	case bad == nil:
		return nil
	case bad.Skip:
		return bad
	case usable:
		r.salvaged = new(*rec)
		r.salvages++
		if cells := r.inheritedCells(&rec.Report); cells != nil {
			r.bad.doubts.join(r.feed.spelling(rec.Report.Subject), doubt{cells: cells})
		}
	default:
		r.bad.doubts.add(r.feed.doubtOf(r.Plan, &r.Row))
	}
	r.bad.add(r.feed.Hash.fields(&r.Row, r.Key), bad)
	r.scope.noteBadRow()
	return bad
}

// Progress implements dataset.Source.
func (r *Reader) Progress() (done, total int64) { return r.rows.Progress() }

// source returns the reports that the table should have.
func (r *Reader) source(ctx context.Context) dataset.Source {
	switch {
	case r.IsLong() && r.Market().Zone.Given():
		return &longDaysReader{Reader: r}
	case r.IsLong():
		return &longReader{Reader: r, given: map[int]bool{}}
	case r.feed.DatedBy != "":
		return &undatedReader{Reader: r, ctx: ctx, places: map[string]int{}}
	}
	return r
}
