package stream

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

const (
	magic         = "KMLG"
	formatVersion = 1
	// prefixSize covers the magic and the checksum, whose places are the same in every version, so
	// that damage is never taken for a newer version.
	prefixSize = len(magic) + 4
)

// kind says what the payload of a record is.
type kind uint8

const (
	kindGenesis kind = iota + 1 // the first record: the slot map
	kindEntry                   // a protocol.Entry
	kindHold                    // nothing: every node keeps its state at this index for a backup
	kindInstall                 // the name of staged data that replaces the state
)

type (
	id     [16]byte // of a cluster, or the nonce of a record
	digest [16]byte
)

// header follows the prefix, in big-endian order without padding. DESIGN.md describes the fields.
type header struct {
	Version   uint8
	Kind      kind
	Level     uint16
	Shards    uint16
	Cluster   id
	Nonce     id
	Time      int64
	Base      uint64
	BaseChain digest
}

var (
	headerSize = prefixSize + binary.Size(header{})
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
)

// envelope is a decoded record.
type envelope struct {
	header
	payload []byte
	digest  digest // identifies the record: its header has a random nonce and covers the payload
}

// newRecord returns room for a header, to which the caller appends the payload.
func newRecord(payloadSize int) []byte { return make([]byte, headerSize, headerSize+payloadSize) }

// seal writes the header and the checksum into a result of newRecord.
func (h header) seal(record []byte) []byte {
	copy(record, magic)
	_, _ = binary.Encode(record[prefixSize:], binary.BigEndian, h) // it has a fixed size, which fits
	binary.BigEndian.PutUint32(record[len(magic):], crc32.Checksum(record[prefixSize:], castagnoli))
	return record
}

// unseal checks and decodes a record. The payload refers to r.Data.
func unseal(r Record) (e envelope, err error) {
	if len(r.Data) < len(magic) || string(r.Data[:len(magic)]) != magic {
		return e, fmt.Errorf("%w: record %d is not a Kamaitachi record; give the cluster a stream of its own", ErrForeign, r.Index)
	}
	if len(r.Data) <= prefixSize || binary.BigEndian.Uint32(r.Data[len(magic):]) != crc32.Checksum(r.Data[prefixSize:], castagnoli) {
		return e, fmt.Errorf("%w: record %d has a wrong checksum; %s", ErrDamaged, r.Index, adviceLost)
	}
	if version := r.Data[prefixSize]; version > formatVersion {
		return e, fmt.Errorf("%w: record %d has format %d, and this program supports %d; %s", ErrNewer, r.Index, version, formatVersion,
			adviceUpgrade)
	}
	if _, err := binary.Decode(r.Data[prefixSize:], binary.BigEndian, &e.header); err != nil {
		return e, fmt.Errorf("%w: the header of record %d: %w", ErrDamaged, r.Index, err)
	}
	e.payload, e.digest = r.Data[headerSize:], digestOf(r.Data[:headerSize])
	return e, nil
}

// supported returns an error if a program with this highest write level cannot apply the record.
func (h header) supported(index, maxLevel uint64) error {
	switch {
	case h.Kind < kindGenesis || h.Kind > kindInstall:
		return fmt.Errorf("%w: record %d has the unknown kind %d; %s", ErrNewer, index, h.Kind, adviceUpgrade)
	case uint64(h.Level) > maxLevel:
		return fmt.Errorf("%w: record %d has write level %d, and this program supports up to %d; %s", ErrNewer, index, h.Level,
			maxLevel, adviceUpgrade)
	}
	return nil
}

func digestOf(data []byte) digest {
	sum := sha256.Sum256(data)
	return digest(sum[:len(digest{})])
}

// position is a point in the history of a stream. Both digests are zero at index 0 and at an
// install record, whose state does not depend on what came before.
type position struct {
	index  uint64
	record digest // of the record at index
	chain  digest // the running hash of the records up to index
}

// next returns the position of the record that follows.
func (p position) next(e *envelope) position {
	if e.Kind == kindInstall {
		return position{index: p.index + 1}
	}
	return position{p.index + 1, e.digest, digestOf(append(p.chain[:], e.digest[:]...))}
}

// mark returns the form that the store commits with the entry.
func (p position) mark() string {
	return string(append(append(binary.BigEndian.AppendUint64(nil, p.index), p.record[:]...), p.chain[:]...))
}

// positionOf returns the position of a state. A mark of another index counts as none.
func positionOf(index uint64, mark string) position {
	const size = len(digest{})
	if b := []byte(mark); len(b) == 8+2*size && binary.BigEndian.Uint64(b) == index {
		return position{index, digest(b[8 : 8+size]), digest(b[8+size:])}
	}
	return position{index: index}
}
