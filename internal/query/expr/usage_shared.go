package expr

import "slices"

// A query whose Program is cached needs no parsing, except that the function Usages takes parsed
// trees. This file lets such a query reuse the usages of an earlier query of the same Shape. For
// example, "profit / equity > 0.1" and "profit / equity > 0.2" have the same usages. "profit /
// equity > 0" has different usages, because a comparison with zero does not depend on the span of
// profit.

// SharedUsages caches the result of Usages for the queries of one Shape. Usages depends on
// constants only through which of them are zero, so the result serves all queries that have zeros
// in the same places. It is immutable.
type SharedUsages struct {
	usages []Usage
	// zeros says for each constant whether it is zero.
	zeros []bool
}

// maxSharedBytes limits the total memory of the key programs that one SharedUsages keeps. A key
// program computes which subject a call to of() reads (see KeyUsage).
const maxSharedBytes = 16 << 10

// ShareUsages prepares the usages of one query for reuse by other queries. It returns nil if the
// usages may quote a literal, which differs between queries, or if their key programs are too
// large. The result keeps references to the parsed texts, but not to the constants.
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

// With returns the usages for a query with the given constants, or nil if the cached usages may not
// apply. s may be nil. The caller must not modify the result.
func (s *SharedUsages) With(constants []Constant) []Usage {
	sameZero := func(zero bool, c Constant) bool { return zero == (c.Number == 0) }
	if s == nil || !slices.EqualFunc(s.zeros, constants, sameZero) {
		return nil
	}
	return withConstants(s.usages, constants)
}

// withConstants returns usages whose key programs run with the given constants. It does not modify
// its argument.
func withConstants(usages []Usage, constants []Constant) []Usage {
	if len(usages[0].Keys) == 0 {
		return usages
	}
	copied := slices.Clone(usages)
	copied[0].Keys = make([]*KeyUsage, len(usages[0].Keys))
	for i, key := range usages[0].Keys {
		copied[0].Keys[i] = new(*key)
		copied[0].Keys[i].constants = constants
	}
	return copied
}

// hasLiteral reports whether a node or a descendant is a literal or a parameter of the query, so
// that its spelling may differ between queries of one Shape. The literals of a formula do not
// count, because they are the same in all queries.
func hasLiteral(n *node) bool {
	isLiteral := n.fromParameter != nil || n.op == opNumber || n.op == opText || n.op == opDate
	return n.formulaTable == nil && isLiteral || slices.ContainsFunc(n.args, hasLiteral)
}
