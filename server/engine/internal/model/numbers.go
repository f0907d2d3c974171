package model

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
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

// loadNumbers reads the numbers of subjects, which are all loaded.
func (r *Root) loadNumbers(st rootStore) error {
	n, err := st.Numbering()
	if err != nil || n.Epoch == 0 {
		return err
	}
	r.numbers = numbering{n.Epoch, make([]uint32, n.Next)}
	rest := r.all
	return st.EachNumber(func(key []byte, number uint32) error {
		for len(rest) > 0 && r.Key(rest[0]) < string(key) {
			rest = rest[1:]
		}
		if len(rest) == 0 || r.Key(rest[0]) != string(key) || number >= n.Next || r.numbers.of[number] != 0 {
			return fmt.Errorf("%w: subject %q has number %d of %d, but is missing or not unique", series.ErrDamaged, key, number, n.Next)
		}
		r.numbers.of[number] = rest[0] + 1
		*r.numberOf(rest[0]) = number
		return nil
	})
}

// unknownNumber returns the error of a query whose numbers are not understood.
func (r *Root) unknownNumber(format string, args ...any) error {
	e := protocol.Errorf(protocol.CodeUnknownNumber, "numbers: "+format+"; specify the subjects by key", args...)
	e.Detail = protocol.EpochText(r.numbers.epoch)
	return e
}

// FindNumbers is findAll for subjects that a query lists by number. One that is not known is an
// error: who asks may mean another subject than this node would.
func (r *Root) FindNumbers(s *Resolver, asked protocol.Numbers) ([]uint32, error) {
	if err := asked.Check(); err != nil {
		return nil, err
	}
	if epoch := asked.Epoch(); epoch != r.numbers.epoch || epoch == 0 {
		return nil, r.unknownNumber("their epoch differs from this node's")
	}
	n := asked.Len()
	if cap(s.numbers) < n {
		s.numbers = make([]uint32, n+n/4)
	}
	s.numbers = s.numbers[:n]
	if known := r.numbers.findAll(s.numbers, asked); known < n {
		return nil, r.unknownNumber("no subject has number %d", asked.At(known))
	}
	return s.numbers, nil
}

// AppendNumbers appends the numbers of subjects by their keys.
func (r *Root) AppendNumbers(dst protocol.Numbers, keys []string) protocol.Numbers {
	dst = protocol.AppendEpoch(dst, r.numbers.epoch)
	for _, key := range keys {
		number := uint32(0)
		if n, ok := r.Find(key); ok {
			number = *r.numberOf(n)
		}
		dst = protocol.AppendNumber(dst, number)
	}
	return dst
}
