package render

import (
	"math"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// appendEntries appends the rows of a ranking as a list, with the cached parts of each subject.
// It sets the labels, which must not be mixed.
func (f *figureMemo) appendEntries(dst []byte, r *protocol.Result, l *Labels) []byte {
	f.prefetch(r)
	l.set(r.IDs) // while the places come
	l.found = f.guess(l.found, r, l.lines)
	l.lines = f.confirm(l.found, r)
	start, room := len(dst), l.room()
	for row, k := range l.found {
		if prefetchRest(l.found, row+rowsAhead, l.lines); k == nil {
			if k = f.admit(r, row); k == nil {
				dst = l.appendEntry(append(dst, ','), r, row)
				continue
			}
		}
		if need := int(k.length) + room; cap(dst)-len(dst) < need {
			dst = slices.Grow(dst, need)
		}
		var known bool
		if dst, known = k.appendEntry(dst, r, row, l); !known {
			if next := k.with(r, row, len(l.shorts), l.printed); next != k {
				f.pair(r, row).replace(k, next)
			}
		}
	}
	clear(l.found) // they would keep an old root alive
	if len(dst) == start {
		dst = append(dst, '[')
	}
	dst[start] = '[' // replaces the comma of the first entry
	return append(dst, ']')
}

// The texts around the attributes of a subject, as arrays that take two moves and one.
var (
	beforeAttributes = [step]byte([]byte(openingStart + "        "))
	behindAttributes = [len(dataStart)]byte([]byte(dataStart))
)

// openingStart is what appendEntry appends before the attributes.
const openingStart = "," + entryStart + subjectStart

// room returns the maximum size of the values of an entry, including the excess of copies of whole
// steps.
func (l *Labels) room() int {
	n := 3 * step // for the texts around the attributes, their excess, and the braces
	for i := range l.shorts {
		n += l.shorts[i].length + step
	}
	return n
}

// move copies a step. An assignment of the array would call memmove, since the compiler cannot see
// that the two do not overlap.
func move(to, from unsafe.Pointer) {
	type half = [step / 2]byte
	*(*half)(to) = *(*half)(from)
	*(*half)(unsafe.Add(to, step/2)) = *(*half)(unsafe.Add(from, step/2))
}

// appendEntry appends a comma and a row of a ranking to dst, which must have room for it (room).
// known reports whether all cacheable figures of the row were cached.
//
// Answers of rankings spend most of their time here, so its loops have no calls, and their copies
// are two moves each. The room is reserved beforehand, so they use addresses without bounds checks:
// with slices each copy takes eight more instructions, and the answer of scenario 3 takes 1.63 to
// 1.84 us instead of 1.15 to 1.49. With memmove and a search over all figures of a subject it took
// 2.12 to 2.40.
func (k *keptFigures) appendEntry(dst []byte, r *protocol.Result, row int, l *Labels) (out []byte, known bool) {
	start := unsafe.Pointer(unsafe.SliceData(dst[:cap(dst)]))
	data := k.writeOpening(unsafe.Add(start, len(dst)))
	end, c := data, 0
	if len(l.shorts) > 0 {
		_ = r.Values[(len(l.shorts)-1)*len(r.Subjects)+row]
		end, c = k.writeFigures(data, &r.Values[row], len(r.Subjects), l.shorts)
	}
	brace, n := int(uintptr(data)-uintptr(start)), int(uintptr(end)-uintptr(start))
	if c < len(l.shorts) {
		return k.appendRest(dst[:n], r, row, l, c, brace)
	}
	return closeEntry(dst[:n+2], brace), true
}

// writeOpening writes a comma and the beginning of an entry, up to the brace of its data, and
// returns its end.
func (k *keptFigures) writeOpening(to unsafe.Pointer) (end unsafe.Pointer) {
	move(to, unsafe.Pointer(&beforeAttributes))
	to = unsafe.Add(to, len(openingStart))
	n := int(k.length)
	for i := 0; i < n; i += step {
		move(unsafe.Add(to, i), k.at(headBytes+i))
	}
	*(*[len(dataStart)]byte)(unsafe.Add(to, n)) = behindAttributes
	return unsafe.Add(to, n+len(dataStart))
}

// writeFigures writes the labelled values of a row, which begin at first and lie rows apart. It
// returns their end, and the column at which it has stopped: one with a long label, or whose figure
// is not cached.
func (k *keptFigures) writeFigures(to unsafe.Pointer, first *float64, rows int, shorts []shortLabel) (end unsafe.Pointer, c int) {
	figures, factor, mask := k.at(figuresOffset(int(k.length))), k.factor(), uint64(1)<<(k.bits&7)-1
	for ; c < len(shorts); c++ {
		v := *(*float64)(unsafe.Add(unsafe.Pointer(first), 8*rows*c))
		if v != v { // the only NaN there is means "missing"
			continue
		}
		number := math.Float64bits(v)
		i := home(number, factor) & mask
		f := (*figure)(unsafe.Add(figures, i*step))
		for f.number != number {
			if f.number == noFigure {
				return to, c
			}
			i = (i + 1) & mask
			f = (*figure)(unsafe.Add(figures, i*step))
		}
		label := &shorts[c]
		if label.length > step {
			return to, c
		}
		move(to, unsafe.Pointer(&label.text))
		to = unsafe.Add(to, label.length)
		*(*[16]byte)(to) = [16]byte(f.text[:16])
		*(*[8]byte)(unsafe.Add(to, len(f.text)-8)) = [8]byte(f.text[len(f.text)-8:])
		to = unsafe.Add(to, f.length)
	}
	return to, c
}

// appendRest is the general form of writeFigures, from column c on, and completes the entry. It
// leaves the figures that were not cached in l.printed.
func (k *keptFigures) appendRest(dst []byte, r *protocol.Result, row int, l *Labels, c, brace int) (out []byte, known bool) {
	l.printed = l.printed[:0]
	for ; c < len(l.ends); c++ {
		v := r.Value(row, c)
		if v != v {
			continue
		}
		dst = append(dst, l.text[l.ends[c]-l.shorts[c].length:l.ends[c]]...)
		if f := k.find(math.Float64bits(v)); f != nil {
			dst = append(dst, f.text[:f.length]...)
			continue
		}
		start := len(dst)
		dst = AppendNumber(dst, v)
		l.printed = appendFigure(l.printed, v, dst[start:])
	}
	return closeEntry(append(dst, "}}"...), brace), len(l.printed) == 0
}

// closeEntry completes an entry whose last two bytes are reserved, and replaces the comma before
// the first label by the brace of its data.
func closeEntry(dst []byte, brace int) []byte {
	n := len(dst)
	if n == brace+2 { // no figure, no comma
		dst = append(dst, 0)
		n++
	}
	dst[brace], dst[n-2], dst[n-1] = '{', '}', '}'
	return dst
}
