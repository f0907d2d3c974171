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
	// requested has one entry for each row of the segment, in the order of the request. It borrows
	// the type matchEntry, whether the row matches or not, for a pair of numbers. The entry's
	// ordinal is the position of the subject in key order. The entry's row is its index in the
	// fields keys, times and values.
	requested []matchEntry
	// rows holds the same entries grouped by time: rows[i] has those at date i of the timeline,
	// sorted by subject.
	rows [][]matchEntry
	// values holds the output columns, in the order of the request.
	values []protocol.ScreenValues
	// wanted lists the members that are requested at the current date. Only the method narrow uses
	// it.
	wanted []uint32
}

// unknownSubject is the ordinal of a key that names no subject.
const unknownSubject = math.MaxUint32

// joinRowValues estimates the size of one row of a joinSegment, as a number of values. It counts
// one for each output column, and four more for the key, the time and the two entries that locate
// the row.
func (p *panelRun) joinRowValues() int { return 4 + len(p.frame) }

// joinLength returns the maximum number of rows in a joinSegment. The more columns the join has,
// the fewer rows fit.
func (p *panelRun) joinLength() int {
	const maxValues = 4 << 20
	return maxValues / p.joinRowValues()
}

// rowsAreIndependent reports whether a subject's values can be computed without the other members.
// That is so if there is no function of the universe in the condition (the program "picks"), in the
// output columns (the program "shows"), or in the option "among".
func (p *panelRun) rowsAreIndependent() bool {
	amongProgram := p.session.compiler.narrowing.among.program
	return !p.program.picks.AcrossUniverse() && !p.program.shows.AcrossUniverse() &&
		(amongProgram == nil || !amongProgram.picks.AcrossUniverse())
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
	// Allow twice the size of a number for each value, which is enough for the header of a text.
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
		if n, ok := s.universe.Root.Resolve(key); ok {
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
	// Cut the entries into runs of equal times. sorted[first:i] is the current run.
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
	// A timeline normally slides the windows of functions over time from date to date. That makes
	// one subject at one date about slidingGain times cheaper, but it computes every subject at
	// every date. If the join requests only a few of these pairs, it is cheaper to compute each
	// date separately, which a sparse timeline does.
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

// narrow restricts the screen at one date to the subjects that the join requests at that date. The
// date is an index into the timeline, and the universe must already be open at it.
//
// If rows are independent, narrow removes all other members from the universe. Otherwise they stay,
// because functions of the universe need them, but they do not count as matches.
func (j *joinSegment) narrow(date int) {
	s := j.panel.session
	u := &s.universe
	// panelRun.findMatches skips the subjects that are not in this list.
	j.panel.joined = j.rows[date]
	if !j.panel.rowsAreIndependent() {
		return
	}
	byOrdinal := u.Root.AllSubjects()
	wanted := j.wanted[:0]
	// If the universe has all visible subjects, the requested subjects can be listed without
	// scanning the members.
	if u.members.size() == len(u.Root.VisibleSubjects()) {
		for _, entry := range j.rows[date] {
			if entry.ordinal() == unknownSubject {
				continue
			}
			number := byOrdinal[entry.ordinal()]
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
	// Make these subjects the only members.
	u.members.partition(j.wanted)
}

// copyValues saves the values that are requested at a date in j.values. It takes them from the
// panel's frame, the buffer that holds the output columns of the current date. The values of a
// subject that did not match stay missing.
func (j *joinSegment) copyValues(date int) {
	for _, requested := range j.rows[date] {
		match, ok := findMatch(j.panel.matches, requested.ordinal())
		if !ok {
			continue
		}
		for k := range j.values {
			column := &j.values[k]
			copyValue(column, requested.row(), &j.panel.frame[k], match.row())
			if column.Type == protocol.ValueSet {
				// The frame reuses this slice at the next date.
				column.Sets[requested.row()].Texts = slices.Clone(column.Sets[requested.row()].Texts)
			}
		}
	}
}

// deliver adds the segment's rows to the batch in the order of the request, and sends each batch
// that is due. earlierRows is the number of rows in earlier segments. Only the coordinator sends
// batches. On other shards the writer is silent, and deliver does nothing.
func (j *joinSegment) deliver(earlierRows int) error {
	writer := &j.panel.out
	for first := 0; first < len(j.requested) && !writer.silent; {
		if err := writer.makeRoom(Progress{Done: earlierRows + first}); err != nil {
			return err
		}
		added := writer.addValues(j.values, j.requested[first:])
		for _, entry := range added {
			key, at := j.keys[entry.row()], j.times[entry.row()]
			// A row keeps the key that it was requested by, even a former key.
			if _, isFormer := writer.root.CurrentKey(key); isFormer || entry.ordinal() == unknownSubject {
				writer.addUnknown(key, at)
			} else {
				writer.addSubjects([]matchEntry{entry}, at)
			}
		}
		first += len(added)
	}
	return nil
}
