package importer

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// A write costs a node something for each subject besides its rows, and the store is fastest with
// keys in order. In a file that is ordered by date, each write would have a few rows of thousands
// of subjects. The window therefore holds such batches back, and writes their rows subject by
// subject. The rows of one subject keep their order.
//
// Only the last write of a window advances Summary.Prefix.
type window struct {
	mu        sync.Mutex // the timer releases the window while the source is waiting for input
	held      []*batch
	bytes     int
	timer     *time.Timer
	err       error    // of a release; nothing is written after it
	spare     []*batch // released ones, for reuse
	out       *batch   // empty
	replaying bool     // the batches come from Kept, so no empty ones are needed
}

// minRun is the mean number of consecutive reports of a subject from which grouping gains nothing.
const minRun = 256

// scattered reports whether the batch has short runs of subjects that have come before.
func (b *batch) scattered() bool {
	runs, fresh := 0, 0
	for n, flags := range b.flags {
		if n == 0 || b.put.Reports[n].Subject != b.put.Reports[n-1].Subject {
			runs++
		}
		if flags&rowFresh != 0 {
			fresh++
		}
	}
	return runs-fresh > 1 && runs*minRun > len(b.flags) // the first run may continue the previous batch
}

// write writes a batch or holds it back, and returns an empty one.
func (i *importer) write(b *batch) (*batch, error) {
	w := &i.window
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.held) > 0 && (b.put.Keep != w.held[0].put.Keep || !slices.Equal(b.put.IDs, w.held[0].put.IDs)) {
		i.release()
	}
	if w.err != nil {
		return nil, w.err
	}
	if len(w.held) == 0 {
		if !b.scattered() {
			return i.dispatch(b)
		}
		w.timer = time.AfterFunc(i.o.WindowTime, func() { _ = i.releaseWindow() }) // the next call returns the error
	}
	empty := w.emptyLike(b)
	w.held = append(w.held, b)
	if w.bytes += b.memory(); w.bytes >= i.o.WindowBytes {
		i.release()
	}
	return empty, w.err
}

// emptyLike returns a batch for the rows after those of b.
func (w *window) emptyLike(b *batch) (empty *batch) {
	switch n := len(w.spare); {
	case w.replaying:
	case n > 0:
		empty, w.spare = w.spare[n-1], w.spare[:n-1]
	default:
		empty = b.successor()
	}
	return empty
}

// releaseWindow starts to write all rows that are held.
func (i *importer) releaseWindow() error {
	i.window.mu.Lock()
	defer i.window.mu.Unlock()
	i.release()
	return i.window.err
}

// release is releaseWindow for a caller that holds the lock.
func (i *importer) release() {
	w := &i.window
	if len(w.held) == 0 {
		return
	}
	w.timer.Stop()
	if w.out == nil {
		w.out = &batch{}
	}
	if w.err = i.writeAttributes(); w.err == nil {
		w.err = i.writeGrouped()
	}
	for _, b := range w.held {
		if b.reset(); !w.replaying {
			w.spare = append(w.spare, b)
		}
	}
	w.held, w.bytes = nil, 0
}

// dispatchOut writes the batch out, which completes the file up to a place.
func (i *importer) dispatchOut(complete place) (err error) {
	w := &i.window
	w.out.finish(w.held[0].put.IDs, w.held[0].put.Keep)
	w.out.place = complete
	w.out, err = i.dispatch(w.out)
	return err
}

// writeAttributes writes the attributes of the held batches, and waits for that, so that no report
// appears without the name of its subject.
func (i *importer) writeAttributes() error {
	w, wrote := &i.window, false
	for _, b := range w.held {
		if len(b.subjects.Subjects)+b.described == 0 {
			continue
		}
		w.out.subjects, b.subjects = b.subjects, w.out.subjects
		w.out.ordered, w.out.described, w.out.fresh, wrote = b.ordered, b.described, b.fresh, true
		for _, flags := range b.flags {
			if flags&rowFresh != 0 {
				w.out.fresh-- // it counts with its report
			}
		}
		if err := i.dispatchOut(i.handed); err != nil {
			return err
		}
	}
	if wrote {
		i.inFlight.Wait()
	}
	return nil
}

// writeGrouped writes the reports of the held batches, ordered by subject.
func (i *importer) writeGrouped() error {
	w := &i.window
	groups := groupBySubject(w.held)
	for _, subject := range slices.Sorted(maps.Keys(groups)) {
		for _, at := range groups[subject].rows {
			if w.out.full(&i.o) {
				if err := i.dispatchOut(i.handed); err != nil {
					return err
				}
			}
			b := w.held[at.batch]
			w.out.addReport(&b.put.Reports[at.row], subject, b.flags[at.row])
		}
	}
	return i.dispatchOut(w.held[len(w.held)-1].place)
}

// group lists the reports of a subject among some batches.
type group struct {
	subject string
	rows    []heldRow
	next    *group // that followed it last time
}

type heldRow struct{ batch, row int32 }

func groupBySubject(batches []*batch) map[string]*group {
	groups, last := map[string]*group{}, &group{}
	for n, b := range batches {
		for row := range b.put.Reports {
			subject, g := b.put.Reports[row].Subject, last.next
			if g == nil || g.subject != subject { // each date mostly has its subjects in the same order
				if g = groups[subject]; g == nil {
					g = &group{subject: subject}
					groups[subject] = g
				}
				last.next = g
			}
			g.rows, last = append(g.rows, heldRow{int32(n), int32(row)}), g
		}
	}
	return groups
}
