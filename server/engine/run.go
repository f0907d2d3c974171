package engine

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// maxNear is how many series are looked up before any of them is read.
const maxNear = 32

// near fills sc.near with the series of the first numbers, and returns how many numbers it has
// dealt with. An evicted series comes alone, so that the reader holds no more than one whole
// series.
//
// What this and span do for one subject waits for memory that is far away, but not for what they do
// for the subject before, so that the processor fetches several at once.
func (p *plan) near(numbers []uint32, sc *scratch) (int, error) {
	clear(sc.near)
	sc.near = sc.near[:0]
	for i, n := range numbers[:min(len(numbers), maxNear)] {
		s, exists := p.Table.Resident(n)
		if !exists {
			continue
		}
		if s == nil {
			if len(sc.near) > 0 {
				return i, nil
			}
			loaded, err := sc.Reader.Load(p.Root.SeriesKey(p.Slot, n))
			if err != nil {
				return 0, err
			}
			sc.near = append(sc.near, loaded.All(n))
			return i + 1, nil
		}
		sc.near = append(sc.near, sc.Reader.Open(s).All(n))
	}
	return min(len(numbers), maxNear), nil
}

// span narrows whole series to the dates that count. like is a series whose dates are near the
// processor and likely those of the others; zero = the first is taken.
func (r *reports) span(near []series.Run, like series.Cursor) {
	if len(near) == 0 {
		return
	}
	if !like.Exists() {
		like = near[0].Cursor
	}
	first, end := like.Between(r.From, r.To)
	to, from := int(first), int(end)
	series.Prefetch(near, to-1, to+min(from-to, r.most, maxPrefetched))
	for i := range near {
		c := &near[i]
		if r.To != series.Latest {
			to = c.Cursor.SearchNear(r.To, to)
			c.From = int32(to)
		}
		if r.From != series.Earliest {
			from = c.Cursor.SearchNear(r.From-1, from)
			c.To = int32(from)
		}
	}
}

// maxPrefetched is for how many reports of a series memory is asked at most, so that reports far
// apart do not fill the cache.
const maxPrefetched = 12

// pickRuns appends the reports of a span that count.
func (r *reports) pickRuns(runs []series.Run, c *series.Run, f *series.Filter) []series.Run {
	if r.days == nil {
		return c.AppendVisible(runs, f, r.most)
	}
	of := *c
	for _, day := range r.days {
		of.From, of.To = c.Cursor.Between(day, day+protocol.SecondsPerDay-1)
		runs = of.AppendVisible(runs, f, r.most)
	}
	return runs
}

// rowsOf counts the rows of runs.
func rowsOf(runs []series.Run) (rows int) {
	for i := range runs {
		rows += int(runs[i].To - runs[i].From)
	}
	return rows
}

// fillRuns fills heads and values from runs, of so many rows.
//
// Heads and values of a run lie together, so both are copied while it is in the cache.
func (p *plan) fillRuns(runs []series.Run, rows int, r *protocol.Result) {
	r.With |= protocol.WithReports
	out := grow(r, rows*len(p.columns))
	var packed []uint64
	if r.EncodeOnly {
		packed = r.PackHeads(rows, p.Root.Types(), p.Root.Periods())
	} else {
		r.Heads = slices.Grow(r.Heads, rows)
	}
	for i, at := 0, 0; i < len(runs); i++ {
		c := &runs[i]
		if r.EncodeOnly {
			c.PackHeads(packed[at*protocol.HeadWords:])
		} else {
			for row := c.From; row < c.To; row++ {
				r.Heads = append(r.Heads, p.head(c.Cursor.Report(int(row))))
			}
		}
		if len(p.columns) > 0 {
			c.CopyColumns(out[at:], rows, p.columns)
		}
		at += int(c.To - c.From)
	}
}

// omitInherited removes inherited values from what fillRuns has filled in: all with asFiled, and
// otherwise those that follow splits.
func (p *plan) omitInherited(runs []series.Run, rows int, values []float64) {
	catalog, row := p.Root.Catalog(), 0
	for _, run := range runs {
		origins := p.Root.Origins(p.Slot, run.Subject)
		for position := run.From; position < run.To && len(origins) > 0; position++ {
			from := origins.Of(run.Cursor.Report(int(position)))
			for c, column := range p.columns {
				if _, inherited := from.Filed(column); inherited && (p.asFiled || catalog.FollowsSplits(p.Slot, column)) {
					values[c*rows+row+int(position-run.From)] = protocol.Missing
				}
			}
		}
		row += int(run.To - run.From)
	}
}
