package write

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// loads is the memory of what a draft stages, which the next one uses again. An import otherwise
// takes three times its own size from the heap, and new memory costs more than what is written to
// it.
type loads struct {
	values  pool[float64] // of reports, in table order
	edits   pool[series.Put]
	written pool[written]
	staged  pool[staged]
}

func (l *loads) reset() {
	l.values.reset()
	l.edits.reset()
	l.written.reset()
	clear(l.staged.all[:len(l.staged.all)-len(l.staged.free)]) // they would keep series alive
	l.staged.reset()
}

// pool hands out pieces of one array.
type pool[T any] struct{ all, free []T }

// Sizes of a pool's array, in elements.
const (
	leastPooled = 1 << 8
	mostPooled  = 1 << 16 // that are kept
)

// take returns a piece for n elements, which is empty. What its memory holds is of earlier drafts.
func (p *pool[T]) take(n int) []T {
	if n > len(p.free) {
		p.all = make([]T, max(n, min(2*len(p.all), mostPooled), leastPooled))
		p.free = p.all // whoever has pieces of the array before keeps it
	}
	piece := p.free[:0:n]
	p.free = p.free[n:]
	return piece
}

// grow returns s with room for n more elements.
func (p *pool[T]) grow(s []T, n int) []T {
	if s == nil {
		return p.take(n)
	}
	return slices.Grow(s, n)
}

// reset takes all pieces back.
func (p *pool[T]) reset() {
	if len(p.all) > mostPooled {
		p.all = nil
	}
	p.free = p.all
}
