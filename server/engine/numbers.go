package engine

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// numbering has the numbers by which clients may name subjects (protocol.Numbers). Those of the
// chunks begin anew with each loading, and differ between nodes; these are stored, and given in the
// order of the log.
type numbering struct {
	epoch uint64   // 0 = subjects have none
	of    []uint32 // by number: that of the chunks + 1; 0 = it was not given, or its subject is gone
}

// find returns the subject of a number.
func (n *numbering) find(number uint32) (subject uint32, ok bool) {
	if number >= uint32(len(n.of)) {
		return 0, false
	}
	subject = n.of[number]
	return subject - 1, subject != 0
}

// findAll fills in the subjects of as many numbers, up to the first one that is not known, and
// returns how many. Beside the making of that error the loop had no registers left.
func (n *numbering) findAll(found []uint32, asked protocol.Numbers) (known int) {
	of := n.of
	for i := range found {
		number := uint(asked.At(i))
		if number >= uint(len(of)) || of[number] == 0 {
			return i
		}
		found[i] = of[number] - 1
	}
	return len(found)
}

// Epoch returns the epoch of the subjects' numbers; 0 = they have none.
func (e *Engine) Epoch() uint64 {
	rt := e.root.Load()
	if rt.applied == 0 {
		return rt.store.FirstEpoch() // the first write begins it
	}
	return rt.numbers.epoch
}

// loadNumbers reads the numbers of subjects, which are all loaded, and in key order.
func (r *root) loadNumbers(st *store.Store) error {
	n, err := st.Numbering()
	if err != nil || n.Epoch == 0 {
		return err
	}
	r.numbers = numbering{n.Epoch, make([]uint32, n.Next)}
	next := uint32(0)
	return st.EachNumber(func(key []byte, number uint32) error {
		for next < r.count && r.keyOf(next) < string(key) {
			next++
		}
		if next == r.count || r.keyOf(next) != string(key) || number >= n.Next || r.numbers.of[number] != 0 {
			return fmt.Errorf("%w: subject %q has number %d of %d, but is missing or not unique", ErrDamaged, key, number, n.Next)
		}
		r.numbers.of[number] = next + 1
		*r.numberOf(next) = number
		return nil
	})
}

// beginNumbers begins the numbering with the first write of a cluster.
func (d *draft) beginNumbers() {
	if d.base.applied == 0 {
		d.next.numbers = numbering{d.e.store.FirstEpoch(), []uint32{0}}
	}
}

// giveNumber gives a new subject the next number.
func (d *draft) giveNumber(n uint32, key string) {
	all := &d.next.numbers
	if all.epoch == 0 || len(all.of) >= store.MaxNumbers {
		return
	}
	number := uint32(len(all.of))
	all.of = append(all.of, n+1) // behind what readers of the root before see
	d.ownSubject(n).numbers[n&chunkMask] = number
	d.batch.PutNumber(key, number)
}

// takeNumber takes the number of a subject that is removed. Nobody gets it again.
func (d *draft) takeNumber(key string, number uint32) {
	if number == 0 {
		return
	}
	if !d.ownNumbers {
		d.ownNumbers = true
		d.next.numbers.of = slices.Clone(d.next.numbers.of)
	}
	d.next.numbers.of[number] = 0
	d.batch.DeleteNumber(key)
}

// renumber gives all subjects new numbers, in the order of their keys: that of the chunks is
// another one on each node.
func (d *draft) renumber(epoch uint64) {
	var live []uint32
	for n := range d.next.count {
		if d.next.subject(n) != nil {
			live = append(live, n)
		}
	}
	slices.SortFunc(live, func(a, b uint32) int { return strings.Compare(d.next.keyOf(a), d.next.keyOf(b)) })
	d.batch.DeleteNumbers()
	d.next.numbers, d.ownNumbers = numbering{epoch, make([]uint32, 1, len(live)+1)}, true
	for _, n := range live {
		d.ownSubject(n).numbers[n&chunkMask] = 0
		d.giveNumber(n, d.next.keyOf(n))
	}
	d.everything = true // answers tell numbers
}

// putNumbering notes in the batch which numbers were given.
func (d *draft) putNumbering() {
	if n := &d.next.numbers; n.epoch != 0 {
		d.batch.PutNumbering(store.Numbering{Epoch: n.epoch, Next: uint32(len(n.of))}, d.next.applied)
	}
}

// unknownNumber returns the error of a query whose numbers are not understood.
func (r *root) unknownNumber(format string, args ...any) error {
	e := protocol.Errorf(protocol.CodeUnknownNumber, "numbers: "+format+"; specify the subjects by key", args...)
	e.Detail = protocol.EpochText(r.numbers.epoch)
	return e
}

// findNumbers is find for subjects that a query lists by number. One that is not known is an error:
// who asks may mean another subject than this node would.
func (s *scratch) findNumbers(rt *root, asked protocol.Numbers) ([]uint32, error) {
	if err := asked.Check(); err != nil {
		return nil, err
	}
	if epoch := asked.Epoch(); epoch != rt.numbers.epoch || epoch == 0 {
		return nil, rt.unknownNumber("their epoch differs from this node's")
	}
	n := asked.Len()
	if cap(s.numbers) < n {
		s.numbers = make([]uint32, n+n/4)
	}
	s.numbers = s.numbers[:n]
	if known := rt.numbers.findAll(s.numbers, asked); known < n {
		return nil, rt.unknownNumber("no subject has number %d", asked.At(known))
	}
	return s.numbers, nil
}

// appendNumbers appends the numbers of subjects by their keys.
func (r *root) appendNumbers(dst protocol.Numbers, keys []string) protocol.Numbers {
	dst = protocol.AppendEpoch(dst, r.numbers.epoch)
	for _, key := range keys {
		number := uint32(0)
		if n, ok := r.find(key); ok {
			number = *r.numberOf(n)
		}
		dst = protocol.AppendNumber(dst, number)
	}
	return dst
}

// resolveList resolves the subjects that a query lists, by key or by number.
func (p *plan) resolveList(q protocol.Query, v *protocol.View, keys []string, sc *scratch, r *protocol.Result) (err error) {
	if len(v.Numbers) == 0 {
		if len(keys) == 0 {
			return nil
		}
		if v.With&protocol.WithNumbers != 0 {
			r.With |= protocol.WithNumbers
			r.Numbers = p.root.appendNumbers(r.Numbers[:0], keys)
		}
		p.numbers = sc.find(p.root, keys)
		return nil
	}
	topic, _ := q.Scope()
	if len(keys) > 0 || topic != "" {
		return protocol.Errorf(protocol.CodeBadRequest, "numbers: cannot be combined with subjects or a topic")
	}
	p.numbers, err = sc.findNumbers(p.root, v.Numbers)
	return err
}
