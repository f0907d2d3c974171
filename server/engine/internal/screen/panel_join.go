package screen

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// joinSegment is a run of consecutive rows of an as-of join that are evaluated together. Each row
// of the request is a subject key and a time.
type joinSegment struct {
	panel *panelRun
	keys  []string
	times []int64
	// asked holds each row's index and the ordinal of its subject, in the order of the request.
	asked []matchEntry
	// rows holds the same entries for each date of the timeline, sorted by subject.
	rows [][]matchEntry
	// values holds the output columns, in the order of the request.
	values []protocol.ScreenValues
	// wanted is a scratch buffer of narrow.
	wanted []uint32
}

// unknownSubject is the ordinal of a key that names no subject.
const unknownSubject = math.MaxUint32

// joinLength returns the maximum number of rows in a joinSegment.
func (p *panelRun) joinLength() int {
	const maxValues = 4 << 20
	return maxValues / (4 + len(p.frame))
}

// rowsAreIndependent reports whether a subject's row is independent of the other subjects of the
// universe.
func (p *panelRun) rowsAreIndependent() bool {
	among := p.session.compiler.narrowing.among.program
	return !p.program.picks.AcrossUniverse() && !p.program.shows.AcrossUniverse() &&
		(among == nil || !among.picks.AcrossUniverse())
}

// checkJoin checks the cost of a join, which may need the whole universe at each of its times.
func (p *panelRun) checkJoin(q *protocol.Panel) error {
	if p.rowsAreIndependent() {
		return p.checkRows(p.session.compiler.cost(p.program), len(q.RowTimes))
	}
	var dates []int64
	for times := range slices.Chunk(q.RowTimes, p.joinLength()) {
		dates = append(dates, slices.Compact(slices.Sorted(slices.Values(times)))...)
	}
	slices.Sort(dates)
	return p.checkUniverse(dates)
}

// beginJoin groups the rows of a segment by time, and starts a timeline of their distinct times.
func (p *panelRun) beginJoin(keys []string, times []int64) (*joinSegment, error) {
	s := p.session
	if err := s.universe.reader.Query.Hold(running.Rows, 2*valueBytes*len(keys)*(4+len(p.frame))); err != nil {
		if e, ok := errors.AsType[*protocol.Error](err); ok && e.Code == protocol.CodeTooLarge {
			err = protocol.Errorf(e.Code, "the join is too large, so split it: %s", e.Message)
		}
		return nil, err
	}
	j := &joinSegment{panel: p, keys: keys, times: times, asked: make([]matchEntry, len(keys))}
	distinct := map[uint32]bool{}
	for i, key := range keys {
		j.asked[i] = matchOf(unknownSubject, i)
		if n, ok := s.universe.Root.Find(key); ok {
			j.asked[i] = matchOf(p.ordinals[n], i)
			distinct[n] = true
		}
	}
	sorted := slices.Clone(j.asked)
	byTimeAndSubject := func(a, b matchEntry) int {
		return cmp.Or(cmp.Compare(times[a.row()], times[b.row()]), cmp.Compare(a, b))
	}
	err := running.Sort(s.universe.reader.Query, sorted, byTimeAndSubject)
	if err != nil {
		return nil, err
	}
	var dates []int64
	for first, i := 0, 1; i <= len(sorted); i++ {
		if at := times[sorted[first].row()]; i == len(sorted) || times[sorted[i].row()] != at {
			dates = append(dates, at)
			j.rows = append(j.rows, sorted[first:i])
			first = i
		}
	}
	for _, c := range p.frame {
		c = protocol.ScreenValues{Type: c.Type}
		sizeColumn(&c, len(keys))
		pit.AllMissing(c.Numbers)
		j.values = append(j.values, c)
	}
	// Sliding computes about slidingGain rows for the cost of one separate row. It computes every
	// subject at every date, so it does not pay if the join requests only a few of these rows.
	const slidingGain = 16
	t := p.beginDates(dates)
	t.sparse = p.rowsAreIndependent() && len(keys)*slidingGain < len(distinct)*len(dates)
	return j, nil
}

// findMatch returns the first match of a subject in a sorted list.
func findMatch(sorted []matchEntry, ordinal uint32) (m matchEntry, ok bool) {
	if i, _ := slices.BinarySearch(sorted, matchOf(ordinal, 0)); i < len(sorted) {
		return sorted[i], sorted[i].ordinal() == ordinal
	}
	return 0, false
}

func hasMatch(sorted []matchEntry, ordinal uint32) bool {
	_, ok := findMatch(sorted, ordinal)
	return ok
}

// narrow selects the rows of a date. If rows are independent, it also reduces the open universe to
// the subjects of these rows.
func (j *joinSegment) narrow(date int) {
	s := j.panel.session
	u := &s.universe
	j.panel.joined = j.rows[date]
	if !j.panel.rowsAreIndependent() {
		return
	}
	all := u.Root.AllSubjects()
	wanted := j.wanted[:0]
	// If the universe has all visible subjects, the requested subjects can be listed without
	// scanning the members.
	if u.members.size() == len(u.Root.VisibleSubjects()) {
		for _, m := range j.rows[date] {
			if m.ordinal() != unknownSubject && s.owns(all[m.ordinal()]) && !u.Root.Hidden(all[m.ordinal()]) {
				wanted = append(wanted, all[m.ordinal()])
			}
		}
	} else {
		for _, n := range u.members.numbers() {
			if hasMatch(j.panel.joined, j.panel.ordinals[n]) {
				wanted = append(wanted, n)
			}
		}
	}
	j.wanted = slices.Compact(wanted)
	u.members.partition(j.wanted)
}

// copyValues copies the values of a date's rows from the frame to j.values. Rows that did not match
// stay missing.
func (j *joinSegment) copyValues(date int) {
	for _, asked := range j.rows[date] {
		m, ok := findMatch(j.panel.matches, asked.ordinal())
		for k := 0; ok && k < len(j.values); k++ {
			c := &j.values[k]
			copyValue(c, asked.row(), &j.panel.frame[k], m.row())
			if c.Type == protocol.ValueSet {
				// The frame reuses this slice at the next date.
				c.Sets[asked.row()].Texts = slices.Clone(c.Sets[asked.row()].Texts)
			}
		}
	}
}

// deliver adds the segment's rows to the response, in the order of the request. before is the
// number of rows in earlier segments.
func (j *joinSegment) deliver(before int) error {
	b := &j.panel.out
	for first := 0; first < len(j.asked) && !b.silent; {
		if err := b.makeRoom(Progress{Done: before + first}); err != nil {
			return err
		}
		added := b.addValues(j.values, j.asked[first:])
		for _, m := range added {
			if at := j.times[m.row()]; m.ordinal() == unknownSubject {
				b.addUnknown(j.keys[m.row()], at)
			} else {
				b.addSubjects([]matchEntry{m}, at)
			}
		}
		first += len(added)
	}
	return nil
}
