package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// A function of the universe, such as rank(pe), needs its argument for the subjects of all shards.
// The arguments of one shard's subjects are that shard's sample. Each shard sends its sample to the
// coordinator (encodeSample). The coordinator computes the function over all samples
// (computeSample), and each shard receives the results for its own subjects (acceptResults).
//
// An encoded sample consists of the names of its groups, a flag for a second argument, the number
// of members, and each member's group and arguments. A subject with a negative group number does
// not take part in the function, and is left out.

// encodeSample encodes a shard's sample. Each node numbers the groups differently, so the message
// includes their names, in the order of this node's numbers.
func (gl *groupLookup) encodeSample(s *expr.Sample) []byte {
	by := s.By
	values := s.Values
	secondArgs := s.Seconds
	groups := s.Groups
	members := 0
	groupCount := int32(0)
	for _, g := range groups {
		members += int(boolToInt(g >= 0))
		groupCount = max(groupCount, g+1)
	}
	// perMember estimates the encoded size of one member, in bytes.
	const perMember = 18
	w := make(partial.Writer, 0, perMember*members)
	// by.All means that the call names no attribute to group by. The sample then has its own names
	// for the groups of "by = expression", or needs no names. The groups of an attribute, such as a
	// tag, are named here.
	names := s.Names
	if !by.All {
		for g := range groupCount {
			names = append(names, gl.byKey(by).name(g))
		}
	}
	w.Strings(names)
	w.Bool(secondArgs != nil)
	w.Int(members)
	for i, g := range groups {
		if g < 0 {
			continue
		}
		w.Int(int(g))
		w.Float(values[i])
		if secondArgs != nil {
			w.Float(secondArgs[i])
		}
	}
	return w
}

// computeSample joins the encoded samples of all shards, computes the function over them, and
// returns the encoded results for each shard. The parameter joined starts as a copy of the
// coordinator's sample, which identifies the function, and then receives the arguments of all
// shards.
//
// Named groups are matched by name. A sample without names has group numbers that mean the same on
// all shards, and they must be below groupLimit.
func computeSample(encodedSamples [][]byte, groupLimit int, m *expr.Machine, joined expr.Sample) ([][]byte, error) {
	var values, secondArgs []float64
	var groups []int32
	numbering := newGroupNumbers()
	// The members of shard i end at index ends[i] in values.
	ends := make([]int, len(encodedSamples))
	for i, encodedSample := range encodedSamples {
		r := partial.NewReader(encodedSample)
		// renumbered maps this shard's group numbers to the numbers in the joined sample.
		var renumbered []int32
		for _, name := range r.Strings() {
			renumbered = append(renumbered, numbering.number(name))
		}
		hasSecondArg := r.Bool()
		for range r.Len() {
			if renumbered == nil {
				groups = append(groups, int32(r.Count(groupLimit)))
			} else {
				groups = append(groups, renumbered[r.Count(len(renumbered))])
			}
			values = append(values, r.Float())
			if hasSecondArg {
				secondArgs = append(secondArgs, r.Float())
			}
		}
		// Either all members of all shards have a second argument, or none has.
		if secondArgs != nil && len(secondArgs) != len(values) {
			r.Fail()
		}
		if err := r.Close(); err != nil {
			return nil, err
		}
		ends[i] = len(values)
	}
	joined.Values = values
	joined.Seconds = secondArgs
	joined.Groups = groups
	// Compute overwrites values with the results.
	m.Compute(&joined)
	encoded := make(partial.Writer, 0, valueBytes*len(values))
	for _, v := range values {
		encoded.Float(v)
	}
	results := make([][]byte, len(encodedSamples))
	start := 0
	for i, end := range ends {
		results[i] = encoded[valueBytes*start : valueBytes*end]
		start = end
	}
	return results, nil
}

// acceptResults replaces the values of a shard's sample with the results that computeSample has
// returned for this shard. The subjects that were left out get a missing value.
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
