package expr

import "slices"

// A query whose Program is cached needs no parsing, except that the function Usages takes parsed
// trees. This file lets such a query reuse the usages of an earlier query of the same Shape. For
// example, "profit / equity > 0.1" and "profit / equity > 0.2" have the same usages.

// SharedUsages caches the result of Usages for the queries of one Shape. It is immutable.
type SharedUsages struct {
	usages []Usage
}

// maxSharedBytes limits the total memory of the key programs that one SharedUsages keeps. A key
// program computes which subject a call to of() reads (see KeyUsage).
const maxSharedBytes = 16 << 10

// ShareUsages prepares the usages of one query for reuse by other queries. It returns nil if their
// key programs are too large. The result keeps references to the parsed texts, but not to the
// constants.
func ShareUsages(usages []Usage) *SharedUsages {
	if KeyProgramBytes(usages) > maxSharedBytes {
		return nil
	}
	return &SharedUsages{usages: withConstants(usages, nil)}
}

// KeyProgramBytes returns the memory of the key programs in some usages.
func KeyProgramBytes(usages []Usage) (bytes int) {
	for i := range usages {
		for _, key := range usages[i].Keys {
			if key.program != nil {
				bytes += key.program.bytes
			}
		}
	}
	return bytes
}

// With returns the usages for a query with the given constants, or nil if s is nil.
// The caller must not modify the result.
func (s *SharedUsages) With(constants []Constant) []Usage {
	if s == nil {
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
