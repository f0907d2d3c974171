package series

import (
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Ref refers to one report of a subject.
type Ref struct {
	Cursor   Cursor
	Position int32
	Subject  uint32
}

// Run refers to the reports of a subject at the positions [From, To).
type Run struct {
	Cursor   Cursor
	Subject  uint32
	From, To int32
}

// All returns the run of all reports.
func (c Cursor) All(subject uint32) Run { return Run{Cursor: c, Subject: subject, To: c.s.count} }

// AppendVisible appends the first limit reports of r that are visible under f, as runs.
func (r *Run) AppendVisible(runs []Run, f *Filter, limit int) []Run {
	if !f.PassesAll() {
		return r.appendFiltered(runs, f, limit)
	}
	c, from, to := r.Cursor, r.From, r.To
	if int(to-from) > limit {
		to = from + int32(limit)
	}
	if !f.Superseded {
		for i := c.nextRepeat(max(int(from), 1), int(to)); i < int(to); i = c.nextRepeat(i+1, int(to)) {
			if c.superseded(i, c.Report(i), f) {
				runs = r.appendPart(runs, from, int32(i))
				from = min(int32(c.After(i, f)), r.To)
				to = min(to+from-int32(i), r.To)
				i = int(from) - 1
			}
		}
	}
	return r.appendPart(runs, from, to)
}

func (r *Run) appendPart(runs []Run, from, to int32) []Run {
	if from < to {
		runs = append(runs, Run{r.Cursor, r.Subject, from, to})
	}
	return runs
}

// appendFiltered is AppendVisible for a filter that rejects some reports.
func (r *Run) appendFiltered(runs []Run, f *Filter, limit int) []Run {
	start, c, end := len(runs), r.Cursor, int(r.To)
	for i := int(r.From); limit > 0; i++ {
		if i = c.NextVisible(i, end, f); i >= end {
			break
		}
		if n := len(runs); n > start && int(runs[n-1].To) == i {
			runs[n-1].To++
		} else {
			runs = append(runs, Run{c, r.Subject, int32(i), int32(i + 1)})
		}
		limit--
	}
	return runs
}

// inHead reports whether all reports of the run, which is not empty, are in the head.
func (r *Run) inHead() bool { return r.Cursor.inHead(int(r.To) - 1) }

// words returns the words of reports in the head, and the number of words per report.
func (r *Run) words() (words []uint64, stride int) {
	s := r.Cursor.s
	stride = int(s.stride)
	return s.words[int(r.From)*stride : int(r.To)*stride], stride
}

// PackHeads copies the metadata of the reports to dst, in the format of protocol.Result.PackHeads.
func (r *Run) PackHeads(dst []uint64) {
	if !r.inHead() {
		gatherRows[int](r.Cursor, dst, nil, int(r.From), int(r.To))
		return
	}
	words, stride := r.words()
	for range r.To - r.From {
		*(*[headWords]uint64)(dst) = [headWords]uint64(words)
		dst, words = dst[headWords:], words[stride:]
	}
}

// CopyColumns copies column columns[k] of the reports to dst[k*rows:]. It copies four columns at a
// time, so that a report is read once for all of them.
func (r *Run) CopyColumns(dst []float64, rows int, columns []int) {
	shape, n := r.Cursor.s.shape, int(r.To-r.From)
	if !r.inHead() {
		for k, column := range columns {
			r.Cursor.Column(dst[k*rows:k*rows+n], column, int(r.From))
		}
		return
	}
	words, stride := r.words()
	for len(columns) >= 4 {
		p := [4]int{shape.Index(columns[0]), shape.Index(columns[1]), shape.Index(columns[2]), shape.Index(columns[3])}
		if p[0]|p[1]|p[2]|p[3] < 0 {
			break
		}
		copyFour(dst[:n], dst[rows:rows+n], dst[2*rows:2*rows+n], dst[3*rows:3*rows+n], words, stride, &p)
		if columns = columns[4:]; len(columns) > 0 {
			dst = dst[4*rows:]
		}
	}
	for i, column := range columns {
		copyOne(dst[i*rows:i*rows+n], words, stride, shape.Index(column))
	}
}

// copyFour fills four columns from the values at the indexes p of reports of stride words.
func copyFour(a, b, c, d []float64, words []uint64, stride int, p *[4]int) {
	b, c, d = b[:len(a)], c[:len(a)], d[:len(a)]
	p0, p1, p2, p3 := headWords+p[0], headWords+p[1], headWords+p[2], headWords+p[3]
	for i := range a {
		row := words[:stride]
		a[i], b[i] = math.Float64frombits(row[p0]), math.Float64frombits(row[p1])
		c[i], d[i] = math.Float64frombits(row[p2]), math.Float64frombits(row[p3])
		words = words[stride:]
	}
}

// copyOne is copyFour for one column. A negative index gives missing values.
func copyOne(dst []float64, words []uint64, stride, index int) {
	for i := range dst {
		dst[i] = protocol.Missing
		if index >= 0 {
			dst[i] = math.Float64frombits(words[i*stride+headWords+index])
		}
	}
}

// Packer presents runs to the response encoder of package protocol. It copies only those that
// reach into blocks.
type Packer struct {
	columns []int
	shape   *Shape   // of the previous run
	offsets []int32  // of the columns within a report, for each shape so far
	first   int      // where those of shape begin
	decoded []uint64 // rows of metadata and columns
	inOrder []int32  // offsets of the columns in decoded
}

// Reset starts a response with the given columns, and invalidates earlier results of Append.
func (p *Packer) Reset(columns []int) {
	p.columns, p.shape, p.offsets, p.decoded = columns, nil, p.offsets[:0], p.decoded[:0]
	if cap(p.decoded)*8 > maxRetained {
		p.decoded = nil
	}
}

// Append appends the reports of runs. The result is read-only, and valid as long as their cursors.
func (p *Packer) Append(dst []protocol.PackedReports, runs []Run) []protocol.PackedReports {
	for i := range runs {
		if !runs[i].inHead() {
			dst = append(dst, p.decode(&runs[i]))
			continue
		}
		if shape := runs[i].Cursor.s.shape; shape != p.shape {
			p.use(shape)
		}
		words, stride := runs[i].words()
		dst = append(dst, protocol.PackedReports{Words: words, Width: stride, Places: p.offsets[p.first:]})
	}
	return dst
}

func (p *Packer) decode(r *Run) protocol.PackedReports {
	for len(p.inOrder) < len(p.columns) {
		p.inOrder = append(p.inOrder, int32(headWords+len(p.inOrder)))
	}
	at, stride := len(p.decoded), headWords+len(p.columns)
	size := int(r.To-r.From) * stride
	p.decoded = slices.Grow(p.decoded, size)[:at+size]
	gatherRows(r.Cursor, p.decoded[at:], p.columns, int(r.From), int(r.To))
	return protocol.PackedReports{Words: p.decoded[at:], Width: stride, Places: p.inOrder[:len(p.columns)]}
}

func (p *Packer) use(shape *Shape) {
	p.shape, p.first = shape, len(p.offsets)
	for _, column := range p.columns {
		offset := int32(0) // the reports do not have the column
		if index := shape.Index(column); index >= 0 {
			offset = int32(headWords + index)
		}
		p.offsets = append(p.offsets, offset)
	}
}
