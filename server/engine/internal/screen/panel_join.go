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

// An as-of join is a panel whose request lists its rows, each as a subject key and a time. The
// response has exactly these rows, in the same order. A row whose subject is unknown or does not
// match has missing values.
//
// The rows are processed in segments that fit into memory. The distinct times of a segment become
// the dates of a timeline, and the screen runs once at each date. For example, the rows (A,
// Tuesday), (B, Monday) and (C, Tuesday) run the screen on Monday for B, and then on Tuesday for A
// and C. The values are put back into the order of the request before they are delivered.

// joinSegment is a run of consecutive rows of an as-of join that are evaluated together.
type joinSegment struct {
	panel *panelRun
	// keys and times hold the subject key and the time of each row, in the order of the request.
	keys  []string
	times []int64
	// requested has one entry for each row, in the order of the request. An entry holds the ordinal
	// of the subject (see ordinalsOf), and the row's index in keys, times and values.
	requested []matchEntry
	// rows[i] holds the entries of requested whose time is date i of the timeline, sorted by
	// subject.
	rows [][]matchEntry
	// values holds the output columns, in the order of the request.
	values []protocol.ScreenValues
	// wanted is a scratch buffer of narrow.
	wanted []uint32
}

// unknownSubject is the ordinal of a key that names no subject.
const unknownSubject = math.MaxUint32

// joinRowValues estimates how many values a joinSegment stores for one row: the output columns, and
// four more for the key, the time and the entries that locate the row.
func (p *panelRun) joinRowValues() int { return 4 + len(p.frame) }

// joinLength returns the maximum number of rows in a joinSegment.
func (p *panelRun) joinLength() int {
	const maxValues = 4 << 20
	return maxValues / p.joinRowValues()
}

// rowsAreIndependent reports whether a subject's row is independent of the other subjects of the
// universe.
func (p *panelRun) rowsAreIndependent() bool {
	among := p.session.compiler.narrowing.among.program
	return !p.program.picks.AcrossUniverse() && !p.program.shows.AcrossUniverse() &&
		(among == nil || !among.picks.AcrossUniverse())
}

// checkJoin rejects a join that costs too much. Independent rows are computed only as requested.
// Otherwise the whole universe is computed at each distinct time of each segment.
func (p *panelRun) checkJoin(q *protocol.Panel) error {
	if p.rowsAreIndependent() {
		return p.checkRows(p.session.compiler.cost(p.program), len(q.RowTimes))
	}
	var dates []int64
	for times := range slices.Chunk(q.RowTimes, p.joinLength()) {
		distinctTimes := slices.Compact(slices.Sorted(slices.Values(times)))
		dates = append(dates, distinctTimes...)
	}
	slices.Sort(dates)
	return p.checkUniverse(dates)
}

// beginJoin groups the rows of a segment by time, and starts a timeline of their distinct times.
func (p *panelRun) beginJoin(keys []string, times []int64) (*joinSegment, error) {
	s := p.session
	if err := s.universe.reader.Query.Hold(running.Rows, 2*valueBytes*len(keys)*p.joinRowValues()); err != nil {
		if e, ok := errors.AsType[*protocol.Error](err); ok && e.Code == protocol.CodeTooLarge {
			err = protocol.Errorf(e.Code, "the join is too large, so split it: %s", e.Message)
		}
		return nil, err
	}
	j := &joinSegment{panel: p, keys: keys, times: times, requested: make([]matchEntry, len(keys))}
	subjects := map[uint32]bool{}
	for i, key := range keys {
		j.requested[i] = matchOf(unknownSubject, i)
		if n, ok := s.universe.Root.Find(key); ok {
			j.requested[i] = matchOf(p.ordinals[n], i)
			subjects[n] = true
		}
	}
	sorted := slices.Clone(j.requested)
	byTimeAndSubject := func(a, b matchEntry) int {
		return cmp.Or(cmp.Compare(times[a.row()], times[b.row()]), cmp.Compare(a, b))
	}
	err := running.Sort(s.universe.reader.Query, sorted, byTimeAndSubject)
	if err != nil {
		return nil, err
	}
	var dates []int64
	// Cut sorted into runs of equal times. sorted[first:i] is the current run.
	for first, i := 0, 1; i <= len(sorted); i++ {
		at := times[sorted[first].row()]
		if i == len(sorted) || times[sorted[i].row()] != at {
			dates = append(dates, at)
			j.rows = append(j.rows, sorted[first:i])
			first = i
		}
	}
	for k := range p.frame {
		column := protocol.ScreenValues{Type: p.frame[k].Type}
		sizeColumn(&column, len(keys))
		pit.AllMissing(column.Numbers)
		j.values = append(j.values, column)
	}
	// A timeline normally slides the windows of functions over time from date to date, which
	// computes about slidingGain rows for the cost of one separate row. But sliding computes every
	// subject at every date. If the join requests only a few of these rows, the timeline is made
	// sparse, and computes each date separately.
	const slidingGain = 16
	t := p.beginDates(dates)
	separateIsCheaper := len(keys)*slidingGain < len(subjects)*len(dates)
	t.sparse = p.rowsAreIndependent() && separateIsCheaper
	return j, nil
}

// findMatch returns the first entry with the given ordinal in a sorted list.
func findMatch(sorted []matchEntry, ordinal uint32) (m matchEntry, ok bool) {
	if i, _ := slices.BinarySearch(sorted, matchOf(ordinal, 0)); i < len(sorted) {
		return sorted[i], sorted[i].ordinal() == ordinal
	}
	return 0, false
}

// hasMatch reports whether a sorted list has an entry with the given ordinal.
func hasMatch(sorted []matchEntry, ordinal uint32) bool {
	_, ok := findMatch(sorted, ordinal)
	return ok
}

// narrow lets only the subjects that are requested at a date match. date is an index into the
// timeline. If rows are independent, narrow also reduces the open universe to these subjects.
func (j *joinSegment) narrow(date int) {
	s := j.panel.session
	u := &s.universe
	j.panel.joined = j.rows[date]
	if !j.panel.rowsAreIndependent() {
		return
	}
	byOrdinal := u.Root.AllSubjects()
	wanted := j.wanted[:0]
	// If the universe has all visible subjects, the requested subjects can be listed without
	// scanning the members.
	if u.members.size() == len(u.Root.VisibleSubjects()) {
		for _, m := range j.rows[date] {
			if m.ordinal() == unknownSubject {
				continue
			}
			number := byOrdinal[m.ordinal()]
			if s.owns(number) && !u.Root.Hidden(number) {
				wanted = append(wanted, number)
			}
		}
	} else {
		for _, n := range u.members.numbers() {
			if hasMatch(j.panel.joined, j.panel.ordinals[n]) {
				wanted = append(wanted, n)
			}
		}
	}
	// A request may list the same subject and time more than once.
	j.wanted = slices.Compact(wanted)
	u.members.partition(j.wanted)
}

// copyValues copies the values of a date's rows from the frame to j.values. Rows that did not match
// stay missing.
func (j *joinSegment) copyValues(date int) {
	for _, entry := range j.rows[date] {
		m, ok := findMatch(j.panel.matches, entry.ordinal())
		if !ok {
			continue
		}
		for k := range j.values {
			c := &j.values[k]
			copyValue(c, entry.row(), &j.panel.frame[k], m.row())
			if c.Type == protocol.ValueSet {
				// The frame reuses this slice at the next date.
				c.Sets[entry.row()].Texts = slices.Clone(c.Sets[entry.row()].Texts)
			}
		}
	}
}

// deliver adds the segment's rows to the batch in the order of the request, and sends each batch
// that is due. earlierRows is the number of rows in earlier segments.
func (j *joinSegment) deliver(earlierRows int) error {
	b := &j.panel.out
	for first := 0; first < len(j.requested) && !b.silent; {
		if err := b.makeRoom(Progress{Done: earlierRows + first}); err != nil {
			return err
		}
		added := b.addValues(j.values, j.requested[first:])
		for _, m := range added {
			at := j.times[m.row()]
			if m.ordinal() == unknownSubject {
				b.addUnknown(j.keys[m.row()], at)
			} else {
				b.addSubjects([]matchEntry{m}, at)
			}
		}
		first += len(added)
	}
	return nil
}
