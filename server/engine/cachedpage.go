package engine

import "github.com/kamaitachi/kamaitachi/protocol"

// A list of a wide table reads some 120 cache lines that are far from the processor. A Xeon has a
// dozen on their way at once: more hints than that hold it up, even where nothing reads their
// lines yet. So Lists gives them a few at a time, between its other steps: those for the values of
// a page while the next request is read and resolved, and those for the ranks of that request while
// the page is written. A node takes 0.92 of the CPU time for pipelined lists by any of 200
// indicators (bench compare -against, P18).

// cachedPage is a page that is read from a rowCache. It has copies of what the next request
// overwrites.
type cachedPage struct {
	from    *rowCache // nil = the page is read from the chunks of its table
	view    listView
	n       int // rows
	asked   int // rows for which memory was asked
	numbers [protocol.MaxPageRows]uint32
	rows    [protocol.MaxPageRows]*uint64
}

// pageSteps is how often prefetchSome is called between finding a page and writing it.
const pageSteps = 4

// prefetchSome asks memory for the values of the next few rows.
func (c *cachedPage) prefetchSome() {
	if c.asked < c.n {
		c.prefetch((c.n + pageSteps - 1) / pageSteps)
	}
}

func (c *cachedPage) prefetch(rows int) {
	end := min(c.asked+rows, c.n)
	prefetchRows(c.rows[c.asked:end], c.from.stride, c.view.places)
	c.asked = end
}

// readFrom lets the page that was just found be read from a row cache; nil = from its table.
func (l *Lists) readFrom(r *rowCache) {
	c := &l.cached
	if c.from, c.asked, c.n = r, 0, 0; r == nil {
		return
	}
	c.view.columns = append(c.view.columns[:0], l.view.columns...)
	c.view.shape, c.view.places = r.shape, r.shape.placesOf(c.view.columns, c.view.places[:0])
	c.n = copy(c.numbers[:], l.numbers)
	l.numbers, l.view = c.numbers[:c.n], &c.view
	r.rowsOf(l.numbers, c.rows[:c.n])
	if c.prefetchSome(); l.keysCached() {
		r.prefetchKeys(l.numbers)
	}
}

// appendCached is appendPage from the row cache.
func (l *Lists) appendCached(dst []byte) []byte {
	c := &l.cached
	var missing [protocol.MaxPageColumns]uint64
	c.prefetch(c.n)
	l.keys = l.appendKeys(l.keys[:0])
	dst, values := protocol.AppendPage(dst, l.with, c.n, len(c.view.places))
	l.ranks.prefetchSome()
	writeRows(values, c.n, c.rows[:c.n], c.view.places, &missing)
	clear(c.rows[:c.n]) // a row cache that is dropped is to be freed
	l.ranks.prefetchSome()
	return append(protocol.AppendMissing(dst, c.n, missing[:len(c.view.places)]), l.keys...)
}

// rankHints asks memory for the ranks of a list. The zero value asks for nothing.
type rankHints struct {
	of   *rankColumn
	rest []uint32 // subjects whose ranks are not asked for yet
	step int
}

// rankSteps is in how many parts the ranks are asked for: by begin, and twice by appendCached.
const rankSteps = 3

// begin asks for the first few ranks of a list. of may be nil.
func (r *rankHints) begin(of *rankColumn, numbers []uint32) {
	if of != nil {
		r.of, r.rest, r.step = of, numbers, (len(numbers)+rankSteps-1)/rankSteps
		r.prefetchSome()
	}
}

func (r *rankHints) prefetchSome() {
	if n := min(r.step, len(r.rest)); n > 0 {
		r.of.ranks.Prefetch(r.rest[:n])
		r.rest = r.rest[n:]
	}
}

// end asks for the ranks that are left.
func (r *rankHints) end() {
	if r.of != nil {
		r.of.ranks.Prefetch(r.rest)
		*r = rankHints{}
	}
}
