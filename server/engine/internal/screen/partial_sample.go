package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// encodeSample encodes a shard's sample: the arguments that a function of the universe has for the
// shard's subjects. Each node numbers the groups of a key differently, so the names of the groups
// precede the values.
func (gl *groupLookup) encodeSample(s *expr.Sample) []byte {
	by := s.By
	values := s.Values
	seconds := s.Seconds
	groups := s.Groups
	members := 0
	count := int32(0)
	for _, g := range groups {
		members = members + int(boolToInt(g >= 0))
		count = max(count, g+1)
	}
	// perMember estimates the encoded size of one member, in bytes.
	const perMember = 18
	w := make(partial.Writer, 0, perMember*members)
	names := s.Names
	for g := int32(0); !by.All && g < count; g++ {
		names = append(names, gl.byKey(by).name(g))
	}
	w.Strings(names)
	w.Bool(seconds != nil)
	w.Int(members)
	for i, g := range groups {
		if g < 0 {
			continue
		}
		w.Int(int(g))
		w.Float(values[i])
		if seconds != nil {
			w.Float(seconds[i])
		}
	}
	return w
}

// computeSample joins the encoded samples of all shards, computes the function over them, and
// returns the encoded results for each shard. Groups without names must have numbers below
// groupLimit.
func computeSample(parts [][]byte, groupLimit int, m *expr.Machine, joined expr.Sample) ([][]byte, error) {
	var values, seconds []float64
	var groups []int32
	numbers := newGroupNumbers()
	ends := make([]int, len(parts))
	for i, part := range parts {
		r := partial.NewReader(part)
		var renumbered []int32
		for _, name := range r.Strings() {
			renumbered = append(renumbered, numbers.number(name))
		}
		pairs := r.Bool()
		for range r.Len() {
			if renumbered == nil {
				groups = append(groups, int32(r.Count(groupLimit)))
			} else {
				groups = append(groups, renumbered[r.Count(len(renumbered))])
			}
			values = append(values, r.Float())
			if pairs {
				seconds = append(seconds, r.Float())
			}
		}
		if seconds != nil && len(seconds) != len(values) {
			r.Fail()
		}
		if err := r.Close(); err != nil {
			return nil, err
		}
		ends[i] = len(values)
	}
	joined.Values = values
	joined.Seconds = seconds
	joined.Groups = groups
	m.Compute(&joined)
	all := make(partial.Writer, 0, valueBytes*len(values))
	from := 0
	for _, v := range values {
		all.Float(v)
	}
	results := make([][]byte, len(parts))
	for i, end := range ends {
		results[i] = all[valueBytes*from : valueBytes*end]
		from = end
	}
	return results, nil
}

// acceptResults replaces the values of a shard's sample with the results that computeSample has
// returned for this shard.
func acceptResults(s *expr.Sample, results []byte) error {
	r := partial.NewReader(results)
	for i, g := range s.Groups {
		s.Values[i] = protocol.Missing
		if g >= 0 {
			s.Values[i] = r.Float()
		}
	}
	return r.Close()
}
