package write

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// Undoing or deleting an import compares each report that it created with the checksum in its list.
// An exam does that beforehand, in steps, so that the log entry only removes ranges of reports.
//
// An exam is a cache of one node: the entry has the same outcome without it. It describes the
// published root, and a write drops the findings that it may make untrue.
const (
	maxExams    = 4
	examSeconds = 600 // of log time, for which an exam is kept after its last step
)

// exam is what has been found of one import.
type exam struct {
	findings map[place]*finding // of all lists before next; nil = it is outdated
	outdated []place
	next     place
	complete bool  // no list is left from next on
	logged   bool  // a step in the log began it, so the other nodes have it too
	time     int64 // of its last step
}

// finding is the result of findCreated. Its positions count back from the length of the series, so
// that they hold while newer reports are added.
type finding struct {
	same, changed []positions
	newest        int64 // report date in the list
}

// runsOf returns ascending positions as runs, moved by an offset.
func runsOf(list []int, offset int) (runs []positions) {
	for i, at := range list {
		if i == 0 || at != list[i-1]+1 {
			runs = append(runs, positions{first: at + offset})
		}
		runs[len(runs)-1].end = at + offset + 1
	}
	return runs
}

// positionsOf is the inverse of runsOf.
func positionsOf(runs []positions, offset int) (list []int) {
	for _, run := range runs {
		list = slices.Grow(list, run.end-run.first)
		for at := run.first; at < run.end; at++ {
			list = append(list, at+offset)
		}
	}
	return list
}

// survives reports whether a finding holds after the changes of its series, which may be nil.
func (f *finding) survives(s *staged) bool {
	return s == nil || s.whole == nil && s.redo == nil && s.base.Reports > 0 &&
		!slices.ContainsFunc(s.edits, func(p series.Put) bool { return p.Date <= f.newest })
}

// createdIn is findCreated for the list of a place, whose series is that of subject n in a slot.
func (d *draft) createdIn(at place, slot int, n uint32, s series.Cursor) (same, changed []int, err error) {
	if !s.Exists() {
		return nil, nil, nil
	}
	if e := d.w.exams[at.id]; e != nil {
		if f := e.findings[at]; f != nil && f.survives(d.table(slot).series[n]) {
			return positionsOf(f.same, s.Len()), positionsOf(f.changed, s.Len()), nil
		}
	}
	list, err := d.createdAt(at)
	if err == nil {
		same, changed = d.findCreated(slot, at.subject, list, s)
	}
	return same, changed, err
}

// outdateFindings is called for each series that a committed draft changes.
func (w *Writer) outdateFindings(table uint32, subject string, s *staged) {
	if len(w.exams) == 0 {
		return
	}
	for id, e := range w.exams {
		at := place{id, table, subject}
		if f := e.findings[at]; f != nil && !f.survives(s) {
			e.findings[at], e.outdated = nil, append(e.outdated, at)
		}
	}
}

// dropExams is called by writes that move lists, or change reports without staging their series.
func (d *draft) dropExams() {
	if !d.preview {
		clear(d.w.exams)
	}
}

// dropExam is called by writes that change the lists of an import.
func (d *draft) dropExam(id protocol.ImportID) {
	if !d.preview {
		delete(d.w.exams, id)
	}
}

func (w *Writer) dropIdleExams() {
	maps.DeleteFunc(w.exams, func(_ protocol.ImportID, e *exam) bool { return w.time-e.time > examSeconds })
}

// Examine takes one step of the exam of an import. The first step in the log starts again, so that
// the node which appends the steps needs as many, and as long for each, as the others.
func (w *Writer) Examine(id protocol.ImportID, logged bool) {
	e := w.exams[id]
	if e == nil && len(w.exams) == maxExams {
		oldest := slices.MinFunc(slices.Collect(maps.Values(w.exams)), func(a, b *exam) int { return cmp.Compare(a.time, b.time) })
		delete(w.exams, oldest.next.id)
	}
	if e == nil || logged && !e.logged {
		e = &exam{findings: map[place]*finding{}, next: place{id: id}, logged: logged}
	}
	w.exams[id], e.time = e, w.time
	if w.preview(e.step) != nil {
		delete(w.exams, id) // the undo reads the same data, and reports the error
	}
}

var errStepEnds = errors.New("the step has done its work")

// step examines the next lists, and after the last one those that writes have outdated.
func (e *exam) step(d *draft) (err error) {
	work := 0
	if !e.complete {
		err = d.w.store.EachCreatedFrom(e.next.id, e.next.table, e.next.subject, func(table uint32, subject string, list []store.Created) error {
			if e.next.table, e.next.subject = table, subject; work >= d.w.stepWork {
				return errStepEnds
			}
			return e.find(d, e.next, list, &work)
		})
		if e.complete = err == nil; errors.Is(err, errStepEnds) {
			return nil
		}
	}
	for ; err == nil && len(e.outdated) > 0 && work < d.w.stepWork; e.outdated = e.outdated[1:] {
		var list []store.Created
		at := e.outdated[0]
		if list, err = d.w.store.Created(at.id, at.table, at.subject); err == nil {
			err = e.find(d, at, list, &work)
		}
	}
	return err
}

// find examines one list, and adds the work of that.
func (e *exam) find(d *draft, at place, list []store.Created, work *int) error {
	var by createdBy
	by.read(d.w, list)
	f := &finding{newest: by.latest}
	e.findings[at] = f
	*work += workOf(1, len(list), 0)
	slot, table := d.next.Catalog().SlotOf(at.table)
	n, subject := d.next.Find(at.subject)
	if !table || !subject {
		return nil
	}
	s, err := d.seriesNow(slot, n)
	if err == nil && s.Exists() {
		same, changed := d.findCreated(slot, at.subject, &by, s)
		f.same, f.changed = runsOf(same, -s.Len()), runsOf(changed, -s.Len())
		*work += workOf(0, 0, len(list)*s.Shape().Width())
	}
	return err
}

// ExamProgress is how far an exam was at the last call of ExamContinues.
type ExamProgress struct {
	of       *exam
	outdated int
}

// ExamContinues reports, after a step, whether another one is useful. It is not if the exam is
// finished, or if writes outdate it as fast as it advances.
func (w *Writer) ExamContinues(id protocol.ImportID, p *ExamProgress) bool {
	e := w.exams[id]
	if p.of == nil {
		*p = ExamProgress{e, math.MaxInt}
	}
	switch {
	case e == nil || e != p.of:
		return false
	case !e.complete:
		return true
	}
	before := p.outdated
	p.outdated = len(e.outdated)
	return p.outdated > 0 && p.outdated < before
}

// Compared returns how many reports log entries have compared with the lists of imports, without
// those of exams and previews. It is for tests.
func (w *Writer) Compared() int { return w.compared }
