package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A query adjusts filings for the splits up to its own date, so a past P/E needs the price as
// traded on that date. Some vendors adjust their prices up to the day of the download instead. This
// file undoes that adjustment, exactly for the indicators that the table will adjust again.

// priceHistory is what is known of one subject of a file.
type priceHistory struct {
	first, last int64             // days of its rows
	splits      map[int64]float64 // ratios by day
	days        []int64           // the keys of splits in order, once they are complete
}

// adjustedFile is a file whose values are adjusted for later splits.
type adjustedFile struct {
	ratios   string // the indicator
	listed   bool   // the file has that indicator
	subjects map[string]*priceHistory
	flags    map[string]dataset.Flag // of the indicators to restore
}

// restoreAsTraded makes the source yield values as traded, if the mapping says that they are
// adjusted. A new table gets the flags and the setting that adjust them in queries, provided that
// a file of the job lists its splits.
func (f *file) restoreAsTraded(ctx context.Context, o *dataset.SourceOptions, pass *importer.Options) error {
	adjusted, t := o.Mapping.Adjusted(), &pass.Table
	if adjusted == nil {
		return nil
	}
	a := &adjustedFile{ratios: adjusted.Splits, subjects: map[string]*priceHistory{}, flags: map[string]dataset.Flag{}}
	src, err := f.sources.open(ctx, f.stdin, f.report, f.path, *o)
	if err != nil {
		return err
	}
	if err := errors.Join(a.read(ctx, src), src.Close()); err != nil {
		return err
	}
	if t.Number == 0 && (a.listed || pass.Survey.Found()) && t.Splits == "" {
		t.Splits = t.Name + "." + a.ratios
	}
	if t.Splits != "" {
		a.chooseFlags(adjusted, t)
		for id, flag := range a.flags {
			in := o.Mapping.Indicator(id)
			in.PerShare, in.Shares = flag == dataset.FlagPerShare, flag == dataset.FlagShares
			pass.Indicators[id] = in
		}
	} else if subject, day := a.firstSplit(); subject != "" {
		f.warnOnce("adjusted", "table %s has no split ratios, so the prices stay adjusted for later splits, such as that of %s on %s, "+
			"and a P/E or market value before a split is wrong; to store prices as traded, import into a new table", t.Name, subject, dayText(day))
	}
	if t.Number != 0 && len(a.flags) > 0 {
		if err := f.addStoredSplits(ctx, a, t.Splits); err != nil {
			return err
		}
	}
	for _, h := range a.subjects {
		h.days = slices.Sorted(maps.Keys(h.splits))
	}
	rekey := o.Edit
	o.Edit = func(columns []string, r *protocol.Report) {
		if rekey != nil {
			rekey(columns, r)
		}
		a.restore(columns, r)
	}
	return nil
}

// read collects the days and the splits of each subject. The import itself reports bad rows.
func (a *adjustedFile) read(ctx context.Context, src dataset.Source) error {
	next, stop := dataset.ReadAhead(src)
	defer stop()
	for ctx.Err() == nil {
		rec, err := next()
		if _, bad := errors.AsType[*dataset.RowError](err); bad || err == nil && rec.NoReport {
			continue
		}
		at := slices.Index(src.Columns(), a.ratios)
		if a.listed = at >= 0; err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		r, day := &rec.Report, protocol.DayStart(rec.Report.ReportDate)
		h := a.subjects[r.Subject]
		if h == nil {
			h = &priceHistory{first: day, last: day, splits: map[int64]float64{}}
			a.subjects[strings.Clone(r.Subject)] = h
		}
		h.first, h.last = min(h.first, day), max(h.last, day)
		if a.listed && at < len(r.Values) && r.Values[at] > 0 {
			h.splits[day] = r.Values[at]
		}
	}
	return ctx.Err()
}

// chooseFlags finds the indicators that the table adjusts: those with a flag, and the new ones.
func (a *adjustedFile) chooseFlags(adjusted *dataset.Adjusted, t *protocol.Table) {
	maps.Copy(a.flags, adjusted.Flags)
	for _, in := range t.Indicators {
		if flag, ok := a.flags[in.ID]; ok && flag != dataset.FlagOf(in) {
			delete(a.flags, in.ID)
		}
	}
}

// firstSplit returns a split that follows a row of the file; "" = there is none.
func (a *adjustedFile) firstSplit() (subject string, day int64) {
	for _, subject := range slices.Sorted(maps.Keys(a.subjects)) {
		h := a.subjects[subject]
		for _, day := range slices.Sorted(maps.Keys(h.splits)) {
			if day > h.first && h.splits[day] != 1 {
				return subject, day
			}
		}
	}
	return "", 0
}

// subjectsPerQuery bounds the histories of split ratios that one query reads.
const subjectsPerQuery = 64

// addStoredSplits completes the splits of a file that lists none with those that the table has for
// the same days. A split after the last row may or may not precede the download, so it only gets a
// warning.
func (f *file) addStoredSplits(ctx context.Context, a *adjustedFile, setting string) error {
	tables, err := f.target.Tables(ctx)
	if err != nil {
		return err
	}
	holder, id := tableref.Ratios(tables, setting)
	if holder == nil {
		return fmt.Errorf("%s: the file is adjusted for splits, and the table's ratios in %s cannot be read", f.path, setting)
	}
	q := protocol.Period{View: protocol.View{Table: holder.Name, IDs: []string{id}, With: protocol.WithReports},
		Range: protocol.Range{To: protocol.At(protocol.MaxTime)}}
	for q.Subjects = range slices.Chunk(slices.Sorted(maps.Keys(a.subjects)), subjectsPerQuery) {
		q.Range.From = q.Range.To
		for _, subject := range q.Subjects {
			q.Range.From.Seconds = min(q.Range.From.Seconds, a.subjects[subject].first)
		}
		err := importer.EachStored(ctx, f.target.Stored, q, func(r *protocol.Result) { f.useStoredSplits(a, r) })
		if isRejection(err) && a.listed { // they would only have served the warning
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: the file is adjusted for splits; read the table's ratios in %s: %w", f.path, setting, err)
		}
	}
	return nil
}

func (f *file) useStoredSplits(a *adjustedFile, r *protocol.Result) {
	for row, subject := range r.Subjects {
		h, day, ratio := a.subjects[subject.Key], protocol.DayStart(r.Heads[row].ReportDate), r.Value(row, 0)
		switch {
		case h == nil || protocol.IsMissing(ratio) || ratio <= 0 || ratio == 1:
		case day > h.last:
			f.warnOnce("later split", "the rows of %s end before its split on %s; if they were downloaded after that day, they are now "+
				"adjusted twice: import a download that reaches the present", subject.Key, dayText(day))
		case !a.listed && h.splits[day] == 0: // the latest declaration comes first
			h.splits[day] = ratio
		}
	}
}

// restore gives a report its values as traded. A ratio of 0 means no split, and is left out.
func (a *adjustedFile) restore(columns []string, r *protocol.Report) {
	factor := 1.0
	if h := a.subjects[r.Subject]; h != nil {
		for _, day := range h.days {
			if day > r.ReportDate {
				factor *= h.splits[day]
			}
		}
	}
	for i, v := range r.Values {
		switch {
		case v == 0 && columns[i] == a.ratios:
			r.Values[i] = protocol.Missing
		case factor == 1 || protocol.IsMissing(v):
		case a.flags[columns[i]] == dataset.FlagPerShare:
			r.Values[i] = v * factor
		case a.flags[columns[i]] == dataset.FlagShares:
			r.Values[i] = v / factor
		}
	}
}

func dayText(day int64) string { return string(protocol.AppendDay(nil, day)) }

// shareSplits gives a new table the split ratios that the other tables use, if its mapping asks for
// that and they agree.
func (f *file) shareSplits(ctx context.Context, m *dataset.Mapping, t *protocol.Table) error {
	if t.Number != 0 || !m.SharesSplits() {
		return nil
	}
	tables, err := f.target.Tables(ctx)
	if err != nil {
		return err
	}
	var settings []string
	for _, other := range tables {
		if other.Splits != "" && !slices.Contains(settings, other.Splits) {
			settings = append(settings, other.Splits)
		}
	}
	if len(settings) == 1 {
		t.Splits = settings[0]
		return nil
	}
	f.noteOnce(fmt.Sprintf("per-share values and share counts follow splits only after you name the split ratios: "+
		"kamaitachi catalog set -table %s -splits TABLE.INDICATOR", shellword.Quote(t.Name)))
	return nil
}
