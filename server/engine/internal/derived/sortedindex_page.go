package derived

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// Page appends the subjects of a page.
func (s *sortedIndex) Page(dst []uint32, rt *Root, t *model.Table, p *Order) []uint32 {
	n, f := s.Count(), s.key.columnKeys(t)
	if p.Offset >= n {
		return dst
	}
	limit := min(p.Limit, n-p.Offset)
	if p.Direction == rank.Ascending || p.Offset >= s.present {
		return s.run(dst, s.seek(p.Offset), limit)
	}
	missing := limit - min(limit, s.present-p.Offset)
	dst = s.descend(dst, rt, f, p.Offset, limit-missing)
	if missing > 0 {
		dst = s.run(dst, s.seek(s.present), missing)
	}
	return dst
}

// run appends the next n subjects.
func (s *sortedIndex) run(dst []uint32, c cursor, n int) []uint32 {
	for n > 0 {
		b := &s.blocks[c.block]
		entries := b.leaf.entries[c.i:min(c.i+n, int(b.used))]
		for _, e := range entries {
			dst = append(dst, e.number())
		}
		n -= len(entries)
		c = cursor{c.block + 1, 0}
	}
	return dst
}

// descend appends n subjects that have values, from the greatest but offset on: tie by tie, each in
// key order.
func (s *sortedIndex) descend(dst []uint32, rt *Root, f columnKeys, offset, n int) []uint32 {
	at := s.present - 1 - offset // the position of c
	c := s.seek(at)
	end := s.tieEnd(rt, f, c, at)
	for skip := end - 1 - at; n > 0; skip = 0 {
		if e := s.at(c); !e.tied() && skip == 0 { // most subjects are tied with none
			dst, n = append(dst, e.number()), n-1
		} else {
			c, at = s.tieStart(rt, f, c, at)
			from, rows := c, min(n, end-at-skip)
			if skip > 0 {
				from = s.seek(at + skip)
			}
			dst, n = s.run(dst, from, rows), n-rows
		}
		s.back(&c)
		at, end = at-1, at
	}
	return dst
}

// farTie is how many subjects of a tie are passed before its end is searched for by value.
const farTie = 64

// tieStart returns the first subject that is tied with the one at c, whose position is at.
func (s *sortedIndex) tieStart(rt *Root, f columnKeys, c cursor, at int) (first cursor, position int) {
	for steps := 0; s.at(c).tied(); steps++ {
		if steps == farTie {
			key, _ := f.key(s.at(c).number())
			at = s.position(rt, f, key)
			return s.seek(at), at
		}
		s.back(&c)
		at--
	}
	return c, at
}

// tieEnd returns the position behind the last subject that is tied with the one at c, whose
// position is at, and which has a value.
func (s *sortedIndex) tieEnd(rt *Root, f columnKeys, c cursor, at int) int {
	for steps := 0; s.forward(&c) && s.at(c).tied(); steps++ {
		if steps == farTie {
			key, _ := f.key(s.at(c).number())
			return s.position(rt, f, key+1)
		}
		at++
	}
	return at + 1
}
