package httpcompat

import (
	"math"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// appendEntries appends the rows of a ranking as a list, with the cached parts of each subject.
// It sets the labels, which must not be mixed.
func (f *figureMemo) appendEntries(dst []byte, r *protocol.Result, l *labels) []byte {
	l.found = f.guess(l.found, r.Subjects)
	l.set(r.IDs) // while the cached data come
	f.confirm(l.found, r.Subjects)
	l.touch()
	start, room := len(dst), l.room()
	for row, k := range l.found {
		if k == nil {
			if k = f.admit(r.Subjects[row]); k == nil {
				dst = l.appendEntry(append(dst, ','), r, row)
				continue
			}
		}
		if need := k.length + room; cap(dst)-len(dst) < need {
			dst = slices.Grow(dst, need)
		}
		var known bool
		if dst, known = k.appendEntry(dst, r, row, l); !known {
			if next := k.with(r, row, len(l.shorts)); next != k {
				f.replace(k, next)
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

// touch loads every cache line that the rows may need. These loads do not wait for each other,
// while appending waits for the figure of each column before it continues: a node under load takes
// 20.0 us of CPU for a ranking of 20 rows instead of 22.5 (16 rounds in turn), since the kernel's
// work between two requests evicts most of the memo from the processor's caches.
//
// The lines that every figureBlock has are loaded without a loop, whose end the processor would
// mispredict for many rows.
func (l *labels) touch() {
	const perLine = 64 / step
	sum := byte(0)
	for _, k := range l.found {
		if k == nil {
			continue
		}
		room := k.opening[:cap(k.opening)]
		s := (*[leastSteps][step]byte)(room)
		sum += s[0][0] + s[1][0] + s[3][0] + s[5][0] + s[7][0] + s[9][0] + s[11][0] + s[13][0]
		for i := leastSteps; i < len(k.opening)+len(k.figures); i += perLine {
			sum += room[i][0]
		}
	}
	l.touched = sum // so that the compiler keeps the loads
}

// room returns the maximum size of the values of an entry, including the excess of copies of whole
// steps.
func (l *labels) room() int {
	n := 2 * step // for the opening, and for the braces
	for i := range l.shorts {
		n += l.shorts[i].length + step
	}
	return n
}

// appendEntry appends a comma and a row of a ranking to dst, which must have room for it (room).
// known reports whether all cacheable figures of the row were cached.
//
// Answers of rankings spend most of their time here, so this is one loop without calls, whose
// copies are two moves each. The room is reserved beforehand, so they use addresses without bounds
// checks: with slices each copy takes eight more instructions, and the answer of scenario 3 takes
// 1.63 to 1.84 us instead of 1.15 to 1.49. With memmove and a search over all figures of a subject
// it took 2.12 to 2.40.
func (k *keptFigures) appendEntry(dst []byte, r *protocol.Result, row int, l *labels) (out []byte, known bool) {
	start := unsafe.Pointer(unsafe.SliceData(dst[:cap(dst)]))
	end := unsafe.Add(start, len(dst))
	brace := len(dst) + k.length
	for i := range k.opening {
		*(*[step]byte)(unsafe.Add(end, i*step)) = k.opening[i]
	}
	end = unsafe.Add(end, k.length)
	values, figures, factor, shorts, rows, at := r.Values, k.figures, k.factor, l.shorts, len(r.Subjects), row
	mask := uint64(len(figures) - 1)
	for c := range shorts {
		label, v := &shorts[c], values[at]
		at += rows
		if v != v { // the only NaN there is means "missing"
			continue
		}
		number := math.Float64bits(v)
		i := home(number, factor)
		f := &figures[i&mask]
		for f.number != number && f.number != noFigure {
			i++
			f = &figures[i&mask]
		}
		if f.number != number || label.length > step {
			return k.appendRest(dst[:uintptr(end)-uintptr(start)], r, row, l, c, brace)
		}
		*(*[step]byte)(end) = label.text
		end = unsafe.Add(end, label.length)
		*(*[len(f.text)]byte)(end) = f.text
		end = unsafe.Add(end, f.length)
	}
	return closeEntry(dst[:uintptr(end)-uintptr(start)+2], brace), true
}

// appendRest is the general form of the loop of appendEntry, from column c on: for long labels, and
// for figures that are not cached or not in their first place.
func (k *keptFigures) appendRest(dst []byte, r *protocol.Result, row int, l *labels, c, brace int) (out []byte, known bool) {
	known = true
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
		dst = appendNumber(dst, v)
		known = known && len(dst)-start > len(figure{}.text)
	}
	return closeEntry(append(dst, "}}"...), brace), known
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
