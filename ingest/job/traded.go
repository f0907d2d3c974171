package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A query adjusts filings for the splits up to its own date, so a past P/E needs the price as
// traded on that date. Some vendors adjust their prices up to the day of the download instead. This
// file undoes that adjustment, exactly for the indicators that the table will adjust again.

// notAsTraded is the indicator that is 1 in the bars whose prices stay adjusted for dividends. The
// library's valuations are missing on those days.
const notAsTraded = "not_as_traded"

// priceHistory is what is known of one subject of a file.
type priceHistory struct {
	subject     string
	first, last int64             // days of its rows
	splits      map[int64]float64 // ratios by day
	dividends   map[int64]float64 // It has the cash by day, if the prices are adjusted for it.
	bars        []bar             // They are in the order of their days, and kept only if they are needed.

	later []laterEvent
	end   basis        // It is the basis of the last row.
	steps []laterEvent // Each has the basis of the rows before its day. The latest is first.
}

// bar is the close of a day, as the file has it.
type bar struct {
	day   int64
	close float64
}

// adjustedFile is a file whose values are adjusted for later splits.
type adjustedFile struct {
	*dataset.Adjusted
	close    string // It is the indicator of the closes, or "".
	header   []string
	subjects map[string]*priceHistory
	flags    map[string]dataset.Flag // of the indicators to restore

	listed, listsDividends bool // The file has the indicator of the ratios, and that of the dividends.
	keepsBars              bool
}

func newAdjustedFile(adjusted *dataset.Adjusted, t *protocol.Table) *adjustedFile {
	a := &adjustedFile{Adjusted: adjusted, subjects: map[string]*priceHistory{}, flags: map[string]dataset.Flag{}, keepsBars: t.Number != 0}
	for _, id := range slices.Sorted(maps.Keys(adjusted.Flags)) {
		if a.close == "" && colkind.IsClose(id) {
			a.close = id
		}
	}
	return a
}

// includesDividends reports whether the prices of the file are adjusted for dividends too.
func (a *adjustedFile) includesDividends() bool {
	return a.Dividends != "" && !slices.ContainsFunc(a.header, func(name string) bool { return strings.EqualFold(name, a.DividendsUnless) })
}

// restoreAsTraded makes the source yield values as traded, if the mapping says that they are
// adjusted. A new table gets the flags and the setting that adjust them in queries, provided that
// a file of the job lists its splits.
func (f *file) restoreAsTraded(ctx context.Context, o *dataset.SourceOptions, pass *importer.Options) error {
	adjusted, t := o.Mapping.Adjusted(), &pass.Table
	if adjusted == nil && f.o.Downloaded.Given {
		return command.UsageError("-downloaded needs a mapping of adjusted prices, such as -map yahoo")
	} else if adjusted == nil {
		return nil
	}
	a, first := newAdjustedFile(adjusted, t), *o
	first.OnHeader = func(names []string) { a.header = slices.Clone(names) }
	src, err := f.sources.open(ctx, f.stdin, f.report, f.path, first)
	if err != nil {
		return err
	}
	if err := errors.Join(a.read(ctx, src), src.Close()); err != nil {
		return err
	}
	if t.Number == 0 && (a.listed || pass.Survey.Found()) && t.Splits == "" {
		t.Splits = t.Name + "." + a.Splits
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
	if t.Number != 0 {
		if err := f.addLaterEvents(ctx, a, t); err != nil {
			return err
		}
	}
	for _, h := range a.subjects {
		h.findSteps()
		h.bars = nil
	}
	if a.staysAdjusted() {
		f.noteOnce("the prices are adjusted for dividends that the file does not list, so the library's past valuations are missing; " +
			"for prices as traded, download them with the dividends")
	}
	if a.staysAdjusted() || hasIndicator(t, notAsTraded) {
		o.Columns = []string{notAsTraded}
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

// staysAdjusted reports whether the file lacks the dividends that its prices are adjusted for.
func (a *adjustedFile) staysAdjusted() bool { return a.includesDividends() && !a.listsDividends }

// read collects the days, closes and events of each subject. The import itself reports bad rows.
func (a *adjustedFile) read(ctx context.Context, src dataset.Source) error {
	next, stop := dataset.ReadAhead(src)
	defer stop()
	for ctx.Err() == nil {
		rec, err := next()
		if _, bad := errors.AsType[*dataset.RowError](err); bad || err == nil && rec.NoReport {
			continue
		}
		columns := src.Columns()
		if err == io.EOF {
			a.listed, a.listsDividends = slices.Contains(columns, a.Splits), slices.Contains(columns, a.Dividends)
			for _, h := range a.subjects {
				slices.SortStableFunc(h.bars, func(a, b bar) int { return cmp.Compare(a.day, b.day) })
			}
			return nil
		} else if err != nil {
			return err
		}
		a.add(columns, &rec.Report)
	}
	return ctx.Err()
}

// add adds a row to the history of its subject.
func (a *adjustedFile) add(columns []string, r *protocol.Report) {
	day, h := protocol.DayStart(r.ReportDate), a.subjects[r.Subject]
	if h == nil {
		h = &priceHistory{subject: strings.Clone(r.Subject), first: day, last: day, splits: map[int64]float64{},
			dividends: map[int64]float64{}, end: basis{1, 1}}
		a.subjects[h.subject] = h
	}
	h.first, h.last = min(h.first, day), max(h.last, day)
	for i, v := range r.Values {
		switch id := columns[i]; {
		case !(v > 0):
		case id == a.Splits:
			h.splits[day] = v
		case id == a.Dividends && a.includesDividends():
			h.dividends[day] = v
		case id == a.close && (a.keepsBars || a.includesDividends()):
			h.bars = append(h.bars, bar{day, v})
		}
	}
}

// findSteps works back from the last row through the splits and dividends of the file. A vendor
// multiplies all prices before an ex-date by 1 - dividend / close, with the close of the day before
// it. So that close is its adjusted value, without the later dividends, plus this dividend.
func (p *priceHistory) findSteps() {
	days := slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(p.splits)), maps.Keys(p.dividends)))))
	b := p.end
	p.steps = p.steps[:0]
	for _, day := range slices.Backward(days) {
		if ratio := p.splits[day]; ratio > 0 {
			b.shares *= ratio
		}
		if at, _ := p.findBar(day); at > 0 {
			b.cash += p.dividends[day] / p.bars[at-1].close
		}
		p.steps = append(p.steps, laterEvent{day, b})
	}
}

// findBar returns the place of a day among the bars, and whether the file has a close for it.
func (p *priceHistory) findBar(day int64) (at int, found bool) {
	return slices.BinarySearchFunc(p.bars, day, func(b bar, day int64) int { return cmp.Compare(b.day, day) })
}

// basisOn returns the basis of the row of a day.
func (p *priceHistory) basisOn(day int64) basis {
	after := sort.Search(len(p.steps), func(i int) bool { return p.steps[i].day <= day })
	if after == 0 {
		return p.end
	}
	return p.steps[after-1].basis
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

// eachStored reads the reports of some subjects of a file, each at least from a day of its history.
func (f *file) eachStored(ctx context.Context, a *adjustedFile, subjects []string, view protocol.View, from func(*priceHistory) int64,
	use func(*protocol.Result)) error {
	view.With = protocol.WithReports
	q := protocol.Period{View: view, Range: protocol.Range{To: protocol.At(protocol.MaxTime)}}
	for q.Subjects = range slices.Chunk(subjects, subjectsPerQuery) {
		q.Range.From = q.Range.To
		for _, subject := range q.Subjects {
			q.Range.From.Seconds = min(q.Range.From.Seconds, from(a.subjects[subject]))
		}
		if err := importer.EachStored(ctx, f.target.Stored, q, use); err != nil {
			return err
		}
	}
	return nil
}

// addStoredSplits notes the splits that the table has after the last rows of a file. If the file
// lists no splits, it also takes those of its own days from the table.
func (f *file) addStoredSplits(ctx context.Context, a *adjustedFile, setting string) error {
	tables, err := f.target.Tables(ctx)
	if err != nil {
		return err
	}
	holder, id := tableref.Ratios(tables, setting)
	if holder == nil {
		return fmt.Errorf("%s: the file is adjusted for splits, and the table's ratios in %s cannot be read", f.path, setting)
	}
	first := func(h *priceHistory) int64 { return h.first }
	err = f.eachStored(ctx, a, slices.Sorted(maps.Keys(a.subjects)), protocol.View{Table: holder.Name, IDs: []string{id}}, first, a.useStoredSplits)
	if err != nil && !(isRejection(err) && a.listed && f.reachesDownload(a)) {
		return fmt.Errorf("%s: the file is adjusted for splits; read the table's ratios in %s: %w", f.path, setting, err)
	}
	return nil
}

func (a *adjustedFile) useStoredSplits(r *protocol.Result) {
	for row, subject := range r.Subjects { // The latest report of a day comes first.
		h, day, ratio := a.subjects[subject.Key], protocol.DayStart(r.Heads[row].ReportDate), r.Value(row, 0)
		switch {
		case h == nil || !protocol.IsSplit(ratio):
		case day > h.last && !slices.ContainsFunc(h.later, func(e laterEvent) bool { return e.day == day }):
			h.later = append(h.later, laterEvent{day, basis{ratio, 1}})
		case day <= h.last && !a.listed && h.splits[day] == 0:
			h.splits[day] = ratio
		}
	}
}

// restore gives a report its values as traded. A ratio of 0 means no split, and is left out.
func (a *adjustedFile) restore(columns []string, r *protocol.Report) {
	b, isPast := basis{1, 1}, false
	if h := a.subjects[r.Subject]; h != nil {
		day := protocol.DayStart(r.ReportDate)
		b, isPast = h.basisOn(day), day < h.last
	}
	hasValues := slices.ContainsFunc(r.Values, func(v float64) bool { return !protocol.IsMissing(v) })
	for i, v := range r.Values {
		id := columns[i]
		if a.Flags[id] == dataset.FlagPerShare && id != a.Dividends {
			v *= b.cash
		}
		switch {
		case id == notAsTraded && isPast && hasValues && a.staysAdjusted():
			v = 1
		case id == a.Splits && v == 0:
			v = protocol.Missing
		case a.flags[id] == dataset.FlagPerShare:
			v *= b.shares
		case a.flags[id] == dataset.FlagShares:
			v /= b.shares
		}
		if !protocol.IsMissing(v) || id == a.Splits && r.Values[i] == 0 { // A missing value may carry the mark of an absent key.
			r.Values[i] = v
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
