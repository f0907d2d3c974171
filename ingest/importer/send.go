package importer

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// examinedAtOnce is the number of reports that flushRead examines together. Each is looked up in
// hash tables that exceed a core's cache, and prefetching their slots lets the misses overlap.
const examinedAtOnce = 32

// flushRead is flush for rows that come from the source. It first compares them with earlier rows.
func (i *importer) flushRead() error {
	if err := i.settleEmpty(); err != nil {
		return err
	}
	b := i.current
	b.attachValues()
	for first := 0; first < len(b.put.Reports); first += examinedAtOnce {
		some := b.put.Reports[first:min(first+examinedAtOnce, len(b.put.Reports))]
		if !i.o.Unique {
			if err := i.track(some, first); err != nil {
				return err
			}
		}
		i.watchHidden(some)
	}
	if n := len(b.put.Reports); n > 0 {
		i.last = b.put.Reports[n-1]
		i.last.Values = slices.Clone(i.last.Values)
	}
	i.lines = i.lines[:0]
	return i.flush()
}

// drain writes all rows that were read, while the source waits for input. It waits for the outcome,
// so that a failure ends the import even if no further row arrives.
func (i *importer) drain() error {
	if err := i.addDelistings(); err != nil {
		return err
	}
	if len(i.current.put.Reports)+len(i.current.subjects.Subjects)+i.current.described+i.judge.heldBack() > 0 {
		if err := i.flushRead(); err != nil {
			return err
		}
	}
	i.losses.warnEarly(i.src.Columns(), i.o.OnWarning)
	err := i.releaseWindow()
	i.inFlight.Wait()
	return cmp.Or(err, i.failed())
}

// flush hands the current batch over and takes an empty one.
func (i *importer) flush() (err error) {
	b := i.current
	if err := i.adoptInstants(b); err != nil {
		return err
	}
	b.finish(i.src.Columns(), i.keep())
	i.judgeDates()
	if err := i.judgeBatch(b); err != nil {
		return err
	}
	if !i.o.DryRun {
		if err := i.o.mayDescribe(&i.attributes); err != nil {
			return err
		}
	}
	if err := i.create(); err != nil {
		return err
	}
	if i.o.OnBatch != nil {
		i.o.OnBatch(&b.put)
	}
	b.place = place{rows: i.sum.Rows, line: i.line, rejected: i.sum.Rejected, skipped: i.sum.Skipped}
	if i.o.DryRun {
		i.current, err = i.check(b)
	} else {
		i.current, err = i.write(b)
	}
	if err == nil {
		i.progress()
	}
	return err
}

// number gives a batch its position among those that were handed over.
func (i *importer) number(b *batch) {
	b.place.number = i.batches
	i.batches, i.handed = i.batches+1, b.place
}

// check takes a batch of a dry run, and returns an empty one.
func (i *importer) check(b *batch) (*batch, error) {
	i.number(b)
	err := cmp.Or(i.ctx.Err(), i.o.Limits.checkBatch(i.ctx, b))
	if err == nil && i.o.Stored != nil {
		_, err = i.prepare(b)
	}
	if err == nil {
		err = i.forecastUndo(b)
	}
	if err == nil && i.collect != nil {
		err = i.collect(b)
	}
	if err != nil {
		return nil, err
	}
	i.acknowledge(b)
	if i.o.Keep != nil {
		return i.o.Keep.add(b), nil
	}
	b.reset()
	return b, nil
}

// dispatch starts to write a batch, and returns an empty one. That is taken first, so that at most
// InFlight writes are concurrent.
func (i *importer) dispatch(b *batch) (empty *batch, err error) {
	if b.ordered {
		i.inFlight.Wait()
	}
	select {
	case empty = <-i.free:
	case <-i.ctx.Done():
	}
	if err := cmp.Or(i.ctx.Err(), i.failed()); err != nil {
		return nil, err
	}
	i.number(b)
	i.inFlight.Go(func() { i.send(b) })
	return empty, nil
}

// send writes a batch and returns it to the free ones. After an error concurrent batches continue,
// so that their outcome is known.
func (i *importer) send(b *batch) {
	b.put.Table = i.o.Table.Name
	unknown, err := b.send(i.ctx, i.sink, &i.o.Pace, func() ([]*protocol.Put, error) { return i.prepare(b) })
	if err != nil {
		i.mu.Lock()
		if i.err == nil {
			i.err = err
		}
		i.acks.Unknown += unknown
		i.mu.Unlock()
	} else {
		i.acknowledge(b)
	}
	b.reset()
	i.free <- b
}

// prepare counts what a batch changes, and returns the writes of its reports.
func (i *importer) prepare(b *batch) ([]*protocol.Put, error) {
	sparse := isSparse(&b.put)
	if sparse {
		i.joinRows(b)
	}
	c, err := i.compare(b, sparse)
	if err != nil || !sparse {
		return []*protocol.Put{&b.put}, err
	}
	return i.parts(b, c), nil
}

func (i *importer) acknowledge(b *batch) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.acks.Written += b.reports()
	i.acks.Superseded += b.superseded
	i.acks.Repeated += b.repeated
	i.acks.Described += b.described
	i.acks.Subjects += b.fresh
	i.acks.Changes.add(&b.changes)
	i.ahead[b.place.number] = b.place
	for p, ok := i.ahead[i.next]; ok; p, ok = i.ahead[i.next] {
		delete(i.ahead, i.next)
		i.next++
		i.acks.Prefix = Prefix{p.rows, p.line}
	}
}
