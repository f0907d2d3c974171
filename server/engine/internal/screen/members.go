package screen

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// memberSet is this node's subjects of a universe, dealt out in blocks.
//
// Where the subjects lie close together, the blocks are the chunks that have some of them: their
// columns are read without looking up subjects. Otherwise the blocks are pieces of the list.
type memberSet struct {
	root       *model.Root
	chunkShare int        // see columnCache.share
	owned      *ownedSets // nil = the query runs on this node alone

	list     []uint32
	unlisted int      // After restrictRows, only the masks have so many members, until numbers lists them.
	listed   []uint32 // This is the memory in which numbers lists them.
	groups   []int32  // of each member, in a query for groups; else nil
	foreign  int      // subjects of the opened universe that other shards own
	chunked  bool     // blocks are chunks
	narrowed bool     // fresh or among has removed members
	// paged says that the members were picked from chunks: each has a report that counts, and the
	// columns that were read there are likely to be cached.
	paged  bool
	masks  []expr.Bits // by chunk: who belongs to the universe; empty = everybody
	chunks []int32     // with masks: those that have members

	cacheKey string // identifies the members and their date in cached aggregates; "" = not computed
}

func (m *memberSet) end() {
	m.root, m.groups = nil, nil
	m.setList(nil)
	if cap(m.listed) > maxScreened {
		m.listed = nil
	}
	m.narrowed, m.foreign = false, 0
}

// size returns how many subjects the universe has at most, on all shards.
func (m *memberSet) size() int { return m.count() + m.foreign }

// count returns how many subjects this node has.
func (m *memberSet) count() int { return len(m.list) + m.unlisted }

// numbers returns this node's subjects.
func (m *memberSet) numbers() []uint32 {
	if m.unlisted > 0 {
		m.listed = m.listed[:0]
		for _, chunk := range m.chunks {
			m.listed = pit.AppendRows(m.listed, int(chunk), m.masks[chunk])
		}
		m.setList(m.listed)
	}
	return m.list
}

func (m *memberSet) setList(members []uint32) { m.list, m.unlisted = members, 0 }

// partition chooses the blocks for some subjects.
func (m *memberSet) partition(members []uint32) {
	m.setList(members)
	m.masks = m.masks[:0]
	m.chunks = m.chunks[:0]
	m.groups = nil
	m.paged = false
	m.chunked = len(members)*m.chunkShare >= model.ChunkRows
	if !m.chunked {
		return
	}
	if len(members) == len(m.root.AllSubjects()) && len(members)*m.chunkShare >= int(m.root.SubjectLimit()) {
		return // all chunks, without masks
	}
	m.buildMasks(members)
	m.chunked = len(members)*m.chunkShare >= len(m.chunks)*model.ChunkRows
}

// partitionList makes pieces of a list the blocks, in its order.
func (m *memberSet) partitionList(members []uint32) {
	m.setList(members)
	m.chunked, m.paged = false, false
}

// partitionPage is partitionList for subjects that were picked from the blocks before.
func (m *memberSet) partitionPage(members []uint32) {
	m.setList(members)
	m.chunked, m.paged = false, m.chunked
}

// placeOf returns which block has a member, and its place there.
func (m *memberSet) placeOf(number uint32) (block, i int) {
	switch chunk := int(number >> model.ChunkBits); {
	case !m.chunked:
		at := slices.Index(m.list, number)
		return at / expr.BlockSize, at % expr.BlockSize
	case len(m.masks) > 0: // chunks without members are left out
		return slices.Index(m.chunks, int32(chunk)), int(number & model.ChunkMask)
	default:
		return chunk, int(number & model.ChunkMask)
	}
}

// blocks returns the number of blocks.
func (m *memberSet) blocks() int {
	switch {
	case !m.chunked:
		return (len(m.list) + expr.BlockSize - 1) / expr.BlockSize
	case len(m.masks) > 0:
		return len(m.chunks)
	}
	return m.root.ChunkCount()
}

// restrict keeps only some members. A universe of chunks stays one however few remain, so that it
// still reads cached columns.
func (m *memberSet) restrict(members []uint32) {
	m.setList(members)
	m.cacheKey, m.narrowed = "", true
	if m.chunked {
		m.buildMasks(members)
	}
}

// restrictRows is restrict for a universe of chunks. The rows ascend by chunk, and none is empty.
func (m *memberSet) restrictRows(kept []notices.ChunkRows) {
	m.restrict(nil)
	for i := range kept {
		m.masks[kept[i].Chunk] = kept[i].Rows
		m.chunks = append(m.chunks, int32(kept[i].Chunk))
		m.unlisted += countBits(&kept[i].Rows)
	}
}

// keepMembers removes from a set the subjects that are not members.
func (m *memberSet) keepMembers(set subjectBits) {
	if !m.chunked {
		m.buildMasks(m.list)
	}
	for chunk := range m.masks { // A universe of all subjects has none.
		set[chunk] = set[chunk].And(m.masks[chunk])
	}
}

// buildMasks makes the blocks the chunks that have members.
func (m *memberSet) buildMasks(members []uint32) {
	m.masks = buffers.Sized(m.masks, m.root.ChunkCount())
	m.chunks = m.chunks[:0]
	clear(m.masks)
	for i := 0; i < len(members); { // neighbours mostly share a word, which stays in a register
		first := members[i]
		word := uint64(0)
		for ; i < len(members) && members[i]/64 == first/64; i++ {
			word |= 1 << (members[i] % 64)
		}
		m.masks[first>>model.ChunkBits][first&model.ChunkMask/64] |= word
	}
	for i := range m.masks {
		if m.masks[i] != (expr.Bits{}) {
			m.chunks = append(m.chunks, int32(i))
		}
	}
}

// narrowedKey identifies the members of a universe of chunks that options have narrowed, for the
// keys of cached aggregates; "" = none has.
func (m *memberSet) narrowedKey() string {
	if !m.narrowed {
		return ""
	}
	words := make([]byte, 0, len(m.masks)*model.ChunkRows/8)
	for _, mask := range m.masks {
		for _, word := range mask {
			words = binary.LittleEndian.AppendUint64(words, word)
		}
	}
	sum := sha256.Sum256(words)
	return string(sum[:])
}
