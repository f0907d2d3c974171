package series

import (
	"encoding/binary"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Key identifies one version of a series.
type Key struct {
	Epoch   uint64 // random; changes whenever a store is loaded
	Slot    int    // of the table
	Subject uint32
	Version uint64 // Summary.Version
}

// cacheKey names immutable content, so an entry is never stale, however late it is cached:
//
//	record: epoch 8 | slot 4 | subject 4 | version 8
//	block:  epoch 8 | all ones 8 | id 8
//
// The numbers of blocks, shapes, report types and periods are valid only within one process, which
// is why it begins with the epoch.
type cacheKey [24]byte

func newCacheKey(epoch, owner, number uint64) (k cacheKey) {
	binary.LittleEndian.PutUint64(k[:], epoch)
	binary.LittleEndian.PutUint64(k[8:], owner)
	binary.LittleEndian.PutUint64(k[16:], number)
	return k
}

func (k Key) ofRecord() cacheKey {
	return newCacheKey(k.Epoch, pair(uint32(k.Slot), k.Subject), k.Version)
}

func (k Key) ofBlock(id uint64) cacheKey { return newCacheKey(k.Epoch, ^uint64(0), id) }

func pair(low, high uint32) uint64 { return uint64(low) | uint64(high)<<32 }

// A series that is evicted entirely is encoded as a record of its head and its directory, in
// little-endian words:
//
//	created | updated | shape, reports in the head | blocks | words of the head | an entry for each block
//	entry: date | declare | meta | oldest | id | shape, reports and flags | values, size | types
const (
	recordWords = 4
	entryWords  = 8
	regularBit  = 1 << 63
	intradayBit = 1 << 62
)

func appendWords(dst []byte, words ...uint64) []byte {
	for _, word := range words {
		dst = binary.LittleEndian.AppendUint64(dst, word)
	}
	return dst
}

// readWords fills dst and returns the rest of b.
func readWords(dst []uint64, b []byte) []byte {
	for i := range dst {
		dst[i] = binary.LittleEndian.Uint64(b[i*8:])
	}
	return b[len(dst)*8:]
}

// appendRecord appends the record of s.
func appendRecord(dst []byte, s *Series) []byte {
	var blocks []block
	if s.sealed != nil {
		blocks = s.sealed.blocks
	}
	dst = appendWords(dst, uint64(s.stamp.Create), uint64(s.stamp.Update), pair(s.shape.number, uint32(s.headLen())), uint64(len(blocks)))
	dst = appendWords(dst, s.words...)
	for i := range blocks {
		b := &blocks[i]
		sizes := pair(b.shape.number, uint32(b.count))
		if b.regular {
			sizes |= regularBit
		}
		if b.intraday {
			sizes |= intradayBit
		}
		dst = appendWords(dst, uint64(b.first.Date), uint64(b.first.Declare), b.first.meta, uint64(b.oldest), b.id,
			sizes, pair(uint32(b.values), uint32(b.size)), uint64(b.types))
	}
	return dst
}

// decode returns the series of a record, or nil if the record is malformed. A flat series is in the
// arena's memory.
func (a *arena) decode(record []byte, key Key, all *Shapes) *Series {
	var h [recordWords]uint64
	if len(record) < 8*len(h) {
		return nil
	}
	record = readWords(h[:], record)
	shape, reports, blocks := all.at(uint32(h[2])), int(h[2]>>32), int(uint32(h[3]))
	if shape == nil || reports == 0 || 8*(reports*(headWords+shape.Width())+blocks*entryWords) != len(record) {
		return nil
	}
	stamp := protocol.Stamp{Create: int64(h[0]), Update: int64(h[1])}
	var s *Series
	if blocks == 0 {
		s = a.alloc(shape, reports, stamp)
	} else {
		s = newSeries(shape, reports, stamp)
	}
	s.words, s.count = s.words[:reports*int(s.stride)], int32(reports)
	if record = readWords(s.words, record); blocks == 0 {
		return s
	}
	d := &directory{blocks: make([]block, blocks), home: key}
	for i := range d.blocks {
		var e [entryWords]uint64
		record = readWords(e[:], record)
		d.blocks[i] = block{
			first: Report{int64(e[0]), int64(e[1]), e[2]}, oldest: int64(e[3]), id: e[4],
			shape: all.at(uint32(e[5])), count: int16(e[5] >> 32), regular: e[5]&regularBit != 0, intraday: e[5]&intradayBit != 0,
			values: int32(uint32(e[6])), size: int32(e[6] >> 32), types: typeSet(e[7]),
		}
		if d.blocks[i].shape == nil {
			return nil
		}
	}
	d.total()
	return s.attach(d)
}
