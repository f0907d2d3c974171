package asof

import (
	"encoding/binary"
	"hash/maphash"
)

// This file turns moments and limits into parts of cache keys. Such a key is valid only in the
// process that has made it.

// AppendKey appends the key of the whole moment.
func (m *Moment) AppendKey(key []byte) []byte { return appendDigest(key, *m) }

// AppendDayKey appends the key of all that an expression may read of the moment, besides the Limits
// and the Splits of tables.
func (m *Moment) AppendDayKey(key []byte) []byte { return appendDigest(key, m.frame) }

// AppendKey appends the key of the limits.
func (l Limits) AppendKey(key []byte) []byte { return appendDigest(key, l) }

// AppendRulesKey is AppendKey for a cache that itself keeps its values apart by the reports that
// were visible, as the time index does. It leaves out the dates.
func (l Limits) AppendRulesKey(key []byte) []byte {
	l.From, l.To, l.Empty = 0, 0, false
	l.Known, l.HasKnown = 0, false
	return appendDigest(key, l)
}

// AppendKey appends the key of the limits of splits.
func (s Splits) AppendKey(key []byte) []byte { return appendDigest(key, s) }

var digestSeeds = [...]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}

// appendDigest appends a hash of 128 bits, which is too long to collide. Unlike an encoding, it has
// no list of fields from which a new field could be missing.
func appendDigest[T comparable](key []byte, value T) []byte {
	for _, seed := range digestSeeds {
		key = binary.LittleEndian.AppendUint64(key, maphash.Comparable(seed, value))
	}
	return key
}
