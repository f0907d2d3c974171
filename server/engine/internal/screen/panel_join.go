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

// joinSegment is consecutive rows of an as-of join.
type joinSegment struct {
	panel  *panelRun
	keys   []string
	times  []int64
	asked  []matchEntry   // each row with its subject, in the caller's order
	rows   [][]matchEntry // the same by date of the timeline, each sorted by subject
	values []protocol.ScreenValues
	wanted []uint32 // scratch of narrow
}

// unknownSubject is the ordinal of a key that no subject has.
const unknownSubject = math.MaxUint32

// joinLength returns how many rows of a join are held at a time.
func (p *panelRun) joinLength() int {
	const maxValues = 4 << 20
	return maxValues / (4 + len(p.frame))
}

// rowsAreIndependent reports whether a subject's row does not depend on the other subjects of the
// universe.
func (p *panelRun) rowsAreIndependent() bool {
	among := p.session.compiler.narrowing.among.program
	return !p.program.picks.AcrossUniverse() && !p.program.shows.AcrossUniverse() && (among == nil || !among.picks.AcrossUniverse())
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
	err := running.Sort(s.universe.reader.Query, sorted, func(a, b matchEntry) int {
		return cmp.Or(cmp.Compare(times[a.row()], times[b.row()]), cmp.Compare(a, b))
	})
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
	const slidingGain = 16 // about how many rows slide for the cost of a single one
	p.beginDates(dates).sparse = p.rowsAreIndependent() && len(keys)*slidingGain < len(distinct)*len(dates)
	return j, nil
}

// findMatch returns the first of some sorted matches that has a subject.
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

// narrow reduces the open universe to the subjects of a date's rows, if the others do not matter.
func (j *joinSegment) narrow(date int) {
	s := j.panel.session
	j.panel.joined = j.rows[date]
	if !j.panel.rowsAreIndependent() {
		return
	}
	all := s.universe.Root.AllSubjects()
	wanted := j.wanted[:0]
	if s.universe.members.size() == len(s.universe.Root.VisibleSubjects()) {
		for _, m := range j.rows[date] {
			if m.ordinal() != unknownSubject && s.owns(all[m.ordinal()]) && !s.universe.Root.Hidden(all[m.ordinal()]) {
				wanted = append(wanted, all[m.ordinal()])
			}
		}
	} else {
		for _, n := range s.universe.members.numbers() {
			if hasMatch(j.panel.joined, j.panel.ordinals[n]) {
				wanted = append(wanted, n)
			}
		}
	}
	j.wanted = slices.Compact(wanted)
	s.universe.members.partition(j.wanted)
}

// copyValues copies the values of a date's rows from the frame.
func (j *joinSegment) copyValues(date int) {
	for _, asked := range j.rows[date] {
		m, ok := findMatch(j.panel.matches, asked.ordinal())
		for k := 0; ok && k < len(j.values); k++ {
			c := &j.values[k]
			copyValue(c, asked.row(), &j.panel.frame[k], m.row())
			if c.Type == protocol.ValueSet {
				c.Sets[asked.row()].Texts = slices.Clone(c.Sets[asked.row()].Texts) // the frame reuses it
			}
		}
	}
}

// deliver adds the rows to the response, after so many others.
func (j *joinSegment) deliver(before int) error {
	b := &j.panel.out
	for first := 0; first < len(j.asked) && !b.silent; {
		if err := b.makeRoom(Progress{Done: before + first}); err != nil {
			return err
		}
		some := b.addValues(j.values, j.asked[first:])
		for _, m := range some {
			if at := j.times[m.row()]; m.ordinal() == unknownSubject {
				b.addUnknown(j.keys[m.row()], at)
			} else {
				b.addSubjects([]matchEntry{m}, at)
			}
		}
		first += len(some)
	}
	return nil
}
