package pipeline

import (
	"hash/maphash"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// Hasher hashes the rows of a feed. Its hashes are valid only within the process.
type Hasher struct{ seed maphash.Seed }

// Row returns the hash of a whole row.
func (h *Hasher) Row(row *dataset.Row) (hash uint64) {
	for _, field := range row.Fields {
		hash = h.Mix(hash, field)
	}
	return hash
}

// fields returns the hash of some fields of a row.
func (h *Hasher) fields(row *dataset.Row, fields []int) (hash uint64) {
	for _, i := range fields {
		hash = h.Mix(hash, row.Fields[i])
	}
	return hash
}

// Mix adds a value to a hash.
func (h *Hasher) Mix(hash uint64, value []byte) uint64 {
	return maphash.Comparable(h.seed, [2]uint64{hash, maphash.Bytes(h.seed, value)})
}

// subject identifies a subject beyond its limits among the bad rows.
func (h *Hasher) subject(key string) uint64 { return h.Mix(1, []byte(key)) }

// report identifies a report beyond the limit of its subject among the bad rows.
func (h *Hasher) report(id identity) uint64 { return maphash.Comparable(h.seed, id) }
