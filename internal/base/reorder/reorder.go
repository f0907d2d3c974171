// Package reorder describes how one ordered list of rows became another.
package reorder

import "slices"

// Change is what happened to one row.
type Change struct {
	From, To int // positions in the old and the new list; -1 = it is not in that one
	Moved    bool
	Changed  bool
}

// Sent reports whether the receiver of the change lacks the row's new contents.
func (c Change) Sent() bool { return c.From < 0 || c.Changed }

// Differ holds working memory. The zero value works.
type Differ struct {
	tree    []uint64
	before  []int
	kept    []bool
	changes []Change
}

func zeroed[T any](list []T, n int) []T {
	list = slices.Grow(list[:0], n)[:n]
	clear(list)
	return list
}

// Changes takes From and Changed of each new row, and overwrites rows. It returns the rows that
// left by their old position, and then those that entered, moved or changed by their new one. The
// result is valid until the next call.
func (d *Differ) Changes(rows []Change, oldRows int) []Change {
	d.kept, d.changes = zeroed(d.kept, oldRows), d.changes[:0]
	for to := range rows {
		if c := &rows[to]; c.From < 0 || d.kept[c.From] {
			*c = Change{From: -1, To: to}
		} else {
			c.To, c.Moved, d.kept[c.From] = to, true, true
		}
	}
	d.settle(rows, oldRows)
	for from, kept := range d.kept {
		if !kept {
			d.changes = append(d.changes, Change{From: from, To: -1})
		}
	}
	for _, c := range rows {
		if c.Moved || c.Sent() {
			d.changes = append(d.changes, c)
		}
	}
	return d.changes
}

// settle clears Moved of the rows that keep their relative order: the heaviest increasing
// subsequence of the old positions. An unchanged row outweighs all changed ones, so when two rows
// swap, the one whose value changed is the one that moved.
func (d *Differ) settle(rows []Change, oldRows int) {
	// A Fenwick tree has the heaviest chain by old position: its weight above its last row plus 1.
	const rowBits = 24
	const rowMask = 1<<rowBits - 1
	d.tree, d.before = zeroed(d.tree, oldRows+1), zeroed(d.before, len(rows))
	tree := d.tree
	heavier := func(a, b uint64) uint64 { // a wins a tie
		if b > a|rowMask {
			a = b
		}
		return a
	}
	heaviest := func(below int) (best uint64) {
		for i := below; i > 0; i &= i - 1 {
			best = heavier(best, tree[i])
		}
		return best
	}
	for to, c := range rows {
		if c.From < 0 {
			continue
		}
		chain, weight := heaviest(c.From), 1
		if d.before[to] = int(chain & rowMask); !c.Changed {
			weight += len(rows)
		}
		chain = chain&^rowMask + uint64(weight)<<rowBits + uint64(to+1)
		for i := c.From + 1; i < len(tree); i += i & -i {
			tree[i] = heavier(tree[i], chain)
		}
	}
	for last := int(heaviest(oldRows) & rowMask); last > 0; last = d.before[last-1] {
		rows[last-1].Moved = false
	}
}
