package dataset

import (
	"bytes"
	"io"
	"runtime"
	"slices"
	"sync"
)

// Sizes of what several goroutines read at once.
const (
	blockBytes      = 128 << 10
	maxBlockBytes   = 2 * MaxRowBytes // of a block whose records are long
	maxReaders      = 8
	blocksPerReader = 3
)

// ahead reads a CSV by several goroutines: one cuts it into blocks of whole records, others read
// these, and next returns the records in the order of the file. The source itself reads the end of
// the file, and all that follows a second header or a quotation mark that is not closed in time.
type ahead struct {
	src     *tableSource
	size    int // of a block, in bytes
	free    chan *block
	queue   chan *block // in the order of the file
	work    chan *block
	quit    chan struct{}
	running sync.WaitGroup
	halted  bool

	current *block
	at      int    // the next record of current
	rec     Record // of the source
}

// block is a part of a file.
type block struct {
	text    []byte
	lines   int64 // before it
	records []parsed
	values  []float64 // of the records, as far as they fit
	scratch []byte    // texts that had quotation marks
	// rest is where a record begins that does not end in the block or that ends the table, on the
	// line behind restLines; -1 = there is none.
	rest      int
	restLines int64
	ready     chan struct{} // has an item once the block is read
}

// parsed is a record, or why a row is none.
type parsed struct {
	Record
	err error
}

// ReadAhead returns a function that returns the next record of a source as Next does, valid until
// the next call, and one that must be called when no more is wanted.
func ReadAhead(src Source) (next func() (*Record, error), stop func()) {
	src = unwrap(src)
	// Where columns are named by dates or subjects a block has a record of some 300 bytes for each
	// value, which may have two.
	if t, ok := src.(*tableSource); ok && t.csv != nil && !t.waits && t.spread == nil && !t.sections.everyRow() {
		a := newAhead(t, min(maxReaders, runtime.GOMAXPROCS(0)), blockBytes)
		return a.next, a.halt
	}
	rec, stop := new(Record), func() {}
	if t, ok := src.(*tableSource); ok && t.csv == nil && !t.waits {
		rows := newRowsAhead(t.table, t.row.Line)
		t.table, stop = rows, rows.halt
	}
	return func() (*Record, error) { return rec, src.Next(rec) }, stop
}

func newAhead(t *tableSource, readers, size int) *ahead {
	count := blocksPerReader * readers
	a := &ahead{src: t, size: size, free: make(chan *block, count), queue: make(chan *block, count), work: make(chan *block, count),
		quit: make(chan struct{})}
	for range count {
		a.free <- &block{ready: make(chan struct{}, 1)}
	}
	for range readers {
		reader := t.clone()
		a.running.Go(func() {
			for b := range a.work {
				reader.readBlock(b)
				b.ready <- struct{}{}
			}
		})
	}
	a.running.Go(a.cut)
	return a
}

// cut cuts the file into blocks, as long as there are whole ones.
func (a *ahead) cut() {
	defer close(a.queue)
	defer close(a.work)
	for {
		var b *block
		select {
		case <-a.quit:
			return
		case b = <-a.free:
		}
		ok := false
		b.lines = a.src.csv.scan.lines
		if b.text, ok = a.src.csv.scan.cut(b.text[:0], a.size); !ok {
			return
		}
		a.queue <- b
		a.work <- b
	}
}

// next returns the next record or error of the file.
func (a *ahead) next() (*Record, error) {
	for !a.halted {
		if b := a.current; b != nil {
			if a.at < len(b.records) {
				a.at++
				return &b.records[a.at-1].Record, b.records[a.at-1].err
			}
			if b.rest >= 0 {
				a.takeBack(b)
				break
			}
			a.current = nil
			a.free <- b
		}
		b, ok := <-a.queue
		if !ok {
			a.halt()
			break
		}
		<-b.ready
		a.current, a.at = b, 0
	}
	return &a.rec, a.src.Next(&a.rec)
}

// halt ends the goroutines.
func (a *ahead) halt() {
	if !a.halted {
		a.halted = true
		close(a.quit)
		a.running.Wait()
	}
}

// takeBack gives the source what is left of a block, and those behind it.
func (a *ahead) takeBack(b *block) {
	a.halt()
	text := slices.Clone(b.text[b.rest:])
	for later := range a.queue {
		text = append(text, later.text...)
	}
	s := a.src.csv.scan
	text = append(text, s.buf[s.start:s.end]...)
	s.buf, s.start, s.end, s.lines = text, 0, len(text), b.restLines
}

// clone returns a source of the same rows for readBlock.
func (t *tableSource) clone() *tableSource {
	a := *t.Assembler
	a.lasting = true
	a.actions = make([][]*action, len(t.actions))
	for i, actions := range t.actions {
		for _, act := range actions {
			own := *act
			a.actions[i] = append(a.actions[i], &own)
		}
	}
	a.joined = slices.Clone(t.joined)
	for i := range a.joined {
		a.joined[i].lasting = true
	}
	a.report.Values, a.update.Topics, a.update.Tags, a.key, a.noTags = nil, nil, nil, nil, nil
	a.types, a.periods, a.declared = interner{}, interner{}, declaration{}
	csv := &csvTable{scan: &scanner{sep: t.csv.scan.sep, maxFields: t.csv.scan.maxFields, lasting: true, lenient: true}, canonical: t.csv.canonical}
	return &tableSource{Assembler: &a, table: csv, csv: csv, cell: len(t.spread), sections: new(*t.sections)}
}

// readBlock reads the records of a block, which are valid until the block gets another text.
func (t *tableSource) readBlock(b *block) {
	s := t.csv.scan
	s.buf, s.start, s.end, s.err = b.text, 0, len(b.text), io.EOF
	s.lines, s.scratch, s.open = b.lines, b.scratch[:0], false
	b.values = slices.Grow(b.values[:0], (len(b.records)+1)*len(t.columns.ids)) // blocks have similar numbers of rows
	b.records, b.rest, t.report.Values = b.records[:0], -1, b.values
	t.sections.ended = 0 // If an earlier block has ended the table, this block is discarded.
	for {
		b.records = append(b.records, parsed{})
		last := &b.records[len(b.records)-1]
		last.err = t.Next(&last.Record)
		if last.err == io.EOF || s.open || t.sections.ended != 0 {
			b.records = b.records[:len(b.records)-1]
			break
		}
	}
	if s.open || t.sections.ended != 0 {
		b.rest, b.restLines = s.from, s.line-1
	}
	b.scratch = s.scratch
}

// cut consumes whole records of about size bytes, and appends them to dst. It returns false where
// there is not so much, or a record is very long: that is for readRecord.
func (s *scanner) cut(dst []byte, size int) (_ []byte, ok bool) {
	for ; size <= maxBlockBytes; size *= 2 {
		for s.end-s.start < size {
			if s.err != nil {
				return dst, false
			}
			s.load()
		}
		if n := wholeRecords(s.buf[s.start : s.start+size]); n > 0 {
			dst = append(dst, s.buf[s.start:s.start+n]...)
			s.start += n
			s.lines += int64(bytes.Count(dst, []byte{lineFeed}))
			return dst, true
		}
	}
	return dst, false
}

// wholeRecords returns how many bytes of a text are whole records: up to the last line end before
// which the quotation marks are even.
func wholeRecords(text []byte) int {
	n := bytes.LastIndexByte(text, lineFeed) + 1
	marks := bytes.Count(text[:n], []byte{quote})
	for marks%2 != 0 {
		end := n
		n = bytes.LastIndexByte(text[:bytes.LastIndexByte(text[:n], quote)], lineFeed) + 1
		marks -= bytes.Count(text[n:end], []byte{quote})
	}
	return n
}

// leastRoom is how many elements room allocates at least.
const leastRoom = 4 << 10

// room returns an empty slice behind the used one, in the same memory if there is enough.
func room[T any](used []T, need int) []T {
	if cap(used)-len(used) < need {
		return make([]T, 0, max(need, leastRoom))
	}
	return used[len(used):]
}
