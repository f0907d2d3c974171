package screen

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A chart has many days of few subjects, so a program for each day would run on one row at a time.
// This file instead runs a formula once for many days of one subject, with a row for each day
// (pit.Slider.Days). As in a sweep, the days are cut into segments wherever they see a different
// past: at a split, and at a change of the subject's attributes.

// maxSubjectsPerDay is the ratio of subjects to moments beyond which a program for each moment is
// faster than one for each subject.
const maxSubjectsPerDay = 8

// stepBytes estimates the memory of one step of a function over time, and maxStepsBytes limits the
// memory of the steps of one segment.
const (
	stepBytes     = 32
	maxStepsBytes = 32 << 20
)

// dayPass computes the history of formulas subject by subject.
type dayPass struct {
	universe *universe
	moments  []Rows
	dates    []asof.Date
	formulas []dayFormula
	// maxDays is the largest number of days whose windows fit into memory together.
	maxDays int

	slider *slider
	tile   pit.Tile
	// tileDates holds the dates of the tile, and track follows the subject through them.
	tileDates         []asof.Date
	track, ratioTrack pit.Track
	// segment is the only block of the dayPass as an expr.Universe.
	segment *expr.Block
}

// dayFormula is a formula, and what may change its values besides the day.
type dayFormula struct {
	*model.Formula
	inputs expr.Inputs
	splits []pit.SplitSource
}

// dayRow is one row of a history.
type dayRow struct {
	number uint32
	moment int
	// offset is the index of the row's first value in the result.
	offset int
}

// newDayPass returns a dayPass, or nil if the moments or the formulas need a program for each
// moment. The universe must be open at one of the moments.
func newDayPass(u *universe, moments []Rows, columns []int) *dayPass {
	own, dates := u.reader.Own(), datesOf(moments)
	isOdd := func(d asof.Date) bool {
		return d.At != pit.EndOfDay(pit.DayOf(d.At)) || d.OwnKnown != dates[0].OwnKnown
	}
	fewDays := len(moments) < minTile || len(moments[0].Subjects) > maxSubjectsPerDay*len(moments)
	if !isDaily(u.Root, own) || fewDays || slices.ContainsFunc(dates, isOdd) || !u.service.switches.On(caches.DayPasses) {
		return nil
	}
	p := &dayPass{universe: u, moments: moments, dates: dates, maxDays: pit.MaxTile}
	for _, column := range columns {
		f := dayFormula{Formula: u.Root.Catalog().Formula(own, column)}
		history := f.History(own)
		if !history.OnePass {
			return nil
		}
		f.inputs = f.Inputs()
		f.splits = splitSourcesOf(&u.reader, f.inputs.Columns)
		// The splits of a subject with a computed key are not known before the run.
		unknownSplits := len(f.inputs.Keys) > 0 && len(splitSourcesOf(&u.reader, history.OthersColumns)) > 0
		p.maxDays = min(p.maxDays, u.reader.Query.Modest(maxStepsBytes)/stepBytes/int(f.Cost()+1))
		if unknownSplits || p.maxDays < minTile {
			return nil
		}
		p.formulas = append(p.formulas, f)
	}
	return p
}

// evaluate fills dst as EvaluateRows does.
func (d *dayPass) evaluate(dst []float64) error {
	u := d.universe
	d.slider = sliderPool.Get().(*slider)
	d.slider.reports.Start(&u.reader, u.reader.Own())
	defer d.slider.release(u.service)
	pit.AllMissing(dst)
	for rows := d.rowsBySubject(); len(rows) > 0 && u.reader.Failure() == nil; {
		d.tileDates = append(d.tileDates[:0], d.dates[rows[0].moment])
		for _, row := range rows[1:min(len(rows), d.maxDays)] {
			date := d.dates[row.moment]
			if row.number != rows[0].number || !date.Follows(d.tileDates[len(d.tileDates)-1]) {
				break
			}
			d.tileDates = append(d.tileDates, date)
		}
		d.evaluateTile(rows[:len(d.tileDates)], dst)
		rows = rows[len(d.tileDates):]
	}
	return u.reader.Failure()
}

// rowsBySubject returns the rows of all moments, ordered by subject and then by moment.
func (d *dayPass) rowsBySubject() []dayRow {
	rows, offset := make([]dayRow, 0, len(d.moments)), 0
	for i := range d.moments {
		for k, number := range d.moments[i].Subjects {
			rows = append(rows, dayRow{number, i, offset + k})
		}
		offset += len(d.formulas) * len(d.moments[i].Subjects)
	}
	slices.SortStableFunc(rows, func(a, b dayRow) int { return cmp.Compare(a.number, b.number) })
	return rows
}

// evaluateTile computes the rows of d.tileDates, which belong to one subject.
func (d *dayPass) evaluateTile(rows []dayRow, dst []float64) {
	u, reports := d.universe, &d.slider.reports
	r := &u.reader
	if !u.openAt(&d.moments[rows[len(rows)-1].moment].Evaluation) || !r.Proceed() {
		return
	}
	d.tile.Begin(d.tileDates)
	d.track.Reset()
	d.track.Follow(r.Own(), rows[0].number, true)
	d.tile.Locate(r, &d.track)
	for i := range d.formulas {
		f := &d.formulas[i]
		reports.AddTable(r, r.Own())
		d.slider.addTables(r, f.inputs.Tables, f.splits)
		starts := d.segmentStarts(f, rows[0].number)
		for first, end := 0, 0; first < len(rows) && r.Err() == nil; first = end {
			end = nextInSet(&starts, first, len(rows))
			if d.segment = reports.Days(&d.tile, &d.track, first, end); d.segment == nil {
				continue // Only a failed load leaves a row without a report.
			}
			r.Fail(d.run(f, func(values []float64) {
				for k := first; k < end; k++ {
					row, v := &rows[k], values[d.track.Current[k]-d.track.Current[end-1]]
					if v == v {
						dst[row.offset+i*len(d.moments[row.moment].Subjects)] = v
					}
				}
			}))
		}
	}
}

// segmentStarts returns the dates of the tile at which a formula of a subject begins a new segment.
func (d *dayPass) segmentStarts(f *dayFormula, number uint32) (starts expr.Bits) {
	r := &d.universe.reader
	subjects := []uint32{number}
	for _, key := range f.inputs.Subjects {
		if other, ok := r.Root.Resolve(key); ok {
			subjects = append(subjects, other)
		}
	}
	for _, source := range f.splits {
		for _, subject := range subjects {
			d.ratioTrack.Reset()
			d.ratioTrack.Follow(source.Slot, subject, source.Slot == r.Own())
			starts = starts.Or(d.tile.SplitDates(r, &d.ratioTrack, source.Column))
		}
	}
	var previous *protocol.Subject
	for k := 0; f.inputs.Attributes && k < len(d.tileDates); k++ {
		if subject := r.Root.SubjectAt(number, protocol.DayStart(d.tileDates[k].At)); subject != previous {
			starts.Set(k)
			previous = subject
		}
	}
	return starts
}

// run evaluates a formula on d.segment, and passes the values to use, newest first.
func (d *dayPass) run(f *dayFormula, use func(values []float64)) error {
	return d.universe.withFormula(f.Formula, func(m *expr.Machine) error {
		if err := d.universe.budget.holdMachine(m); err != nil {
			return err
		}
		if err := m.Stages(d, nil); err != nil {
			return err
		}
		return m.Finish(d, func(_ int, results *expr.Results) error {
			err := d.Check()
			if err == nil {
				use(results.Numbers(0))
			}
			return err
		})
	})
}

// Blocks implements expr.Universe.
func (*dayPass) Blocks() int { return 1 }

// Block implements expr.Universe.
func (d *dayPass) Block(int) (expr.Block, error) { return *d.segment, nil }

// Check implements expr.Universe.
func (d *dayPass) Check() error { return cmp.Or(d.slider.reports.Err(), d.universe.reader.Failure()) }
