package engine

import "slices"

// movement is the subjects that a draft changes in place, in rank columns and row caches. Apply
// shows it before it changes the first of them.
type movement struct {
	draft    uint64
	subjects []uint32
}

// mostMoved is how many subjects a list is searched for at most.
const mostMoved = 64

// spares reports whether the ranks or cached rows of a list were those of a root's moment when they
// were read just before.
func (m *movement) spares(list []uint32, rt *root) bool {
	if m == nil || m.draft <= rt.draft {
		return true
	}
	if m.draft > rt.draft+1 || len(m.subjects) > mostMoved { // there may have been others between
		return false
	}
	for _, n := range m.subjects {
		if slices.Contains(list, n) {
			return false
		}
	}
	return true
}

// move brings the derived views that change in place up to the draft's next root, which is to be
// published at once.
func (d *draft) move() {
	if d.next.ranks.len()+len(d.next.rows) == 0 {
		return
	}
	m := &movement{draft: d.number}
	for _, edit := range d.tables {
		for n := range edit.series {
			m.subjects = append(m.subjects, n)
		}
	}
	d.e.moved.Store(m)
	d.moveRanks()
	d.moveRows()
}
