package expr

import "slices"

// SharedUsages is the Usages of all queries of one Shape whose constants are zero in the same
// places. It is immutable.
type SharedUsages struct {
	usages []Usage
	zeros  []bool // by constant
}

// maxSharedBytes bounds the programs of the keys that one SharedUsages keeps.
const maxSharedBytes = 16 << 10

// ShareUsages returns the usages of one query for other queries, or nil if they cannot be shared.
// It keeps parts of the texts that were parsed, and none of the constants.
func ShareUsages(usages []Usage, constants []Constant) *SharedUsages {
	bytes := 0
	for _, key := range usages[0].Keys {
		if key.program != nil {
			bytes += key.program.bytes
		}
	}
	if usages[0].quotesLiterals || bytes > maxSharedBytes {
		return nil
	}
	s := &SharedUsages{usages: withConstants(usages, nil)}
	for _, c := range constants {
		s.zeros = append(s.zeros, c.Number == 0)
	}
	return s
}

// With returns the usages of a query, or nil if they may differ. s may be nil. The caller must not
// change the result.
func (s *SharedUsages) With(constants []Constant) []Usage {
	if s == nil || !slices.EqualFunc(s.zeros, constants, func(zero bool, c Constant) bool { return zero == (c.Number == 0) }) {
		return nil
	}
	return withConstants(s.usages, constants)
}

// withConstants returns usages whose keys are computed with other constants.
func withConstants(usages []Usage, constants []Constant) []Usage {
	if len(usages[0].Keys) == 0 {
		return usages
	}
	own := slices.Clone(usages)
	own[0].Keys = make([]*KeyUsage, len(usages[0].Keys))
	for i, key := range usages[0].Keys {
		own[0].Keys[i] = new(*key)
		own[0].Keys[i].constants = constants
	}
	return own
}

// hasLiteral reports whether the spelling of a node may differ between queries of one Shape.
func hasLiteral(n *node) bool {
	return n.home == nil && (n.bound != nil || n.op == opNumber || n.op == opText || n.op == opDate) || slices.ContainsFunc(n.args, hasLiteral)
}
