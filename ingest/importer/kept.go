package importer

import (
	"cmp"
	"context"
	"io"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxKept is the default of Kept.Limit, in bytes: about 1.7 million reports with six values. A file
// with more is read twice.
const MaxKept = 256 << 20

// Kept is what a dry run has read, so that the import behind it need not read the file again. The
// zero value is ready for one dry run (Options.Keep).
type Kept struct {
	// Limit bounds what is kept, in bytes; default MaxKept. Of a file with more nothing is kept.
	Limit int

	batches          []*batch
	columns, created []string
	about            *protocol.Table
	sum              Summary // It is the summary of the dry run.
	bytes            int
	whole            bool
}

// Whole reports whether there is a dry run that has read its file to the end, and all was kept.
func (k *Kept) Whole() bool { return k.whole }

// add takes a batch, unless there is too much. It returns the batch that the rows behind it are
// for.
func (k *Kept) add(b *batch) *batch {
	if k.bytes += b.memory(); k.full() {
		k.batches = nil
		b.reset()
		return b
	}
	k.batches = append(k.batches, b)
	return b.successor()
}

// takes reports whether all batches are still kept after b is added.
func (k *Kept) takes(b *batch) bool { return k.bytes+b.memory() <= cmp.Or(k.Limit, MaxKept) }

// successor returns an empty batch with room for as many rows as b, which must be finished.
func (b *batch) successor() *batch {
	next := &batch{values: make([]float64, 0, len(b.values)), ends: b.ends[:0], flags: make([]rowFlags, 0, len(b.flags))}
	next.put.Reports = make([]protocol.Report, 0, len(b.put.Reports))
	b.ends = nil
	return next
}

// finish ends the dry run.
func (k *Kept) finish(i *importer, sum *Summary) {
	k.columns, k.created, k.sum, k.about = i.src.Columns(), i.src.Created(), *sum, i.o.About
	k.whole = !k.full()
}

func (k *Kept) full() bool { return k.bytes > cmp.Or(k.Limit, MaxKept) }

// Import writes what was kept, as Import writes the file. It can be called once, with the options
// of the dry run but for DryRun, Stored and OnReject.
func (k *Kept) Import(ctx context.Context, sink Sink, o Options) (Summary, error) {
	if o.About == nil {
		o.About = k.about
	}
	return run(ctx, &keptSource{kept: k}, sink, o, func(i *importer) error { return i.replay(k) })
}

// replay hands over the batches of a dry run.
func (i *importer) replay(k *Kept) error {
	i.o.Unique = k.sum.Unique()
	i.sum, i.window.replaying = k.sum, true
	src := i.src.(*keptSource)
	for n, b := range k.batches {
		k.batches[n] = nil // its memory is free once it is written
		i.current, src.keep, src.rows = b, b.put.Keep, b.place.rows
		i.line = b.place.line
		i.sum.Rows, i.sum.Rejected, i.sum.Skipped = b.place.rows, b.place.rejected, b.place.skipped
		if err := i.flush(); err != nil {
			return err
		}
	}
	return nil
}

// keptSource says what a source said when its rows were read.
type keptSource struct {
	kept *Kept
	keep protocol.Keep // of the current batch
	rows int           // up to its end
}

func (k *keptSource) Columns() []string          { return k.kept.columns }
func (k *keptSource) Created() []string          { return k.kept.created }
func (k *keptSource) Keep() protocol.Keep        { return k.keep }
func (k *keptSource) Next(*dataset.Record) error { return io.EOF }

func (k *keptSource) Progress() (done, total int64) { return int64(k.rows), int64(k.kept.sum.Rows) }

// memory returns about how many bytes a batch takes.
func (b *batch) memory() int {
	n := cap(b.values)*8 + cap(b.flags) + cap(b.put.Reports)*int(unsafe.Sizeof(protocol.Report{}))
	for i := range b.put.Reports {
		if i == 0 || b.put.Reports[i].Subject != b.put.Reports[i-1].Subject {
			n += len(b.put.Reports[i].Subject)
		}
	}
	for i := range b.subjects.Subjects {
		u := &b.subjects.Subjects[i]
		n += int(unsafe.Sizeof(*u)) + len(u.Key) + len(u.Name) + len(u.Status) + len(u.ListingDate) + len(u.Category)
		for _, topic := range u.Topics {
			n += int(unsafe.Sizeof(topic)) + len(topic)
		}
		for _, tag := range u.Tags {
			n += int(unsafe.Sizeof(tag)) + len(tag.Kind) + len(tag.Text)
		}
	}
	return n
}
