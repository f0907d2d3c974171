package series

import (
	"math"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/sys/prefetch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// BatchSize is the maximum number of reports in a Batch.
const BatchSize = 256

// Batch reads columns of reports that belong to different series. It locates each report once for
// all columns, and prefetches all values of a column before it decodes any.
type Batch struct {
	len     int
	reports [BatchSize]batched
}

type batched struct {
	shape *Shape
	words *uint64 // of a report in a head; else nil
	data  []byte  // of its block
	index int32   // within the block
	row   int32
}

// Reset empties the batch, and releases its series.
func (b *Batch) Reset() {
	clear(b.reports[:b.len])
	b.len = 0
}

// Add adds the report at a position, whose values are to go to a row. It reports false if the
// report is not on the heap. The cursor may be released afterwards.
func (b *Batch) Add(row int, c Cursor, position int) bool {
	s, r := c.s, &b.reports[b.len]
	if s.borrowed {
		return false
	}
	if c.inHead(position) {
		r.shape, r.words = s.shape, &s.words[position*int(s.stride)]
	} else if v, index := c.locate(position); v.data != nil {
		r.shape, r.data, r.index = v.shape, v.data, int32(index)
	} else {
		return false
	}
	r.row = int32(row)
	b.len++
	return true
}

// missingWord is the value of a column that a shape lacks.
var missingWord uint64 = protocol.MissingBits

// Column stores the value of each report in its row of dst.
func (b *Batch) Column(dst []float64, column int) {
	var addresses [BatchSize]*byte
	var encoded [BatchSize]int16 // the column within the block; 0 = the address has the value
	var shape *Shape
	reports, k := b.reports[:b.len], 0
	for i := range reports {
		r := &reports[i]
		if r.shape != shape {
			shape, k = r.shape, r.shape.offset(column)
		}
		switch {
		case k < 0:
			addresses[i] = (*byte)(unsafe.Pointer(&missingWord))
		case r.words != nil:
			addresses[i] = (*byte)(unsafe.Add(unsafe.Pointer(r.words), 8*k))
		default:
			addresses[i], encoded[i] = codeAddress(r.data, k, int(r.index)), int16(k)
		}
	}
	prefetch.Each(addresses[:len(reports)])
	var p packed
	for i := range reports {
		r := &reports[i]
		if encoded[i] == 0 {
			dst[r.row] = *(*float64)(unsafe.Pointer(addresses[i]))
			continue
		}
		p.open(r.data, int(encoded[i]))
		dst[r.row] = math.Float64frombits(p.word(int(r.index)))
	}
}
