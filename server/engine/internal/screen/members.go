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

// memberSet holds this node's subjects of a universe, and partitions them into blocks.
//
// If the subject numbers are dense, the blocks are the chunks that contain members, and their
// columns are read without looking up single subjects. This is called a universe of chunks.
// Otherwise the blocks are consecutive pieces of the list of members.
type memberSet struct {
	root *model.Root
	// defaultChunkShare is a copy of columnCache.defaultChunkShare.
	chunkShare int
	// owned is nil if the query runs on this node alone.
	owned *ownedSets

	list []uint32
	// unlisted counts the members that are only in masks, as they are after restrictRows. The
	// method numbers moves them to list.
	unlisted int
	// listed is the buffer in which numbers builds that list.
	listed []uint32
	// groups holds the group of each member in a request for groups. It is nil otherwise.
	groups []int32
	// foreign counts the subjects of the opened universe that other shards own.
	foreign int
	// chunked is set if the blocks are chunks.
	chunked bool
	// narrowed is set once the universe has been restricted, for example by fresh or among.
	narrowed bool
	// paged is set if the members were picked from a universe of chunks. Each member then has a
	// visible report, and the columns that were read for the chunks are probably cached.
	paged bool
	// masks holds the members of each chunk. It is empty if all subjects are members.
	masks []expr.Bits
	// chunks lists the chunks that have members. It is used only with masks.
	chunks []int32

	// cacheKey identifies the members and their date in the keys of cached aggregates. It is empty
	// until it is computed.
	cacheKey string
}

func (m *memberSet) end() {
	m.root, m.groups = nil, nil
	m.setList(nil)
	if cap(m.listed) > maxScreened {
		m.listed = nil
	}
	m.narrowed, m.foreign = false, 0
}

// size returns an upper bound on the number of members on all shards.
func (m *memberSet) size() int { return m.count() + m.foreign }

// count returns the number of members on this node.
func (m *memberSet) count() int { return len(m.list) + m.unlisted }

// numbers returns the subject numbers of this node's members. It builds the list from the masks if
// necessary.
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

// partition sets the members, and chooses chunks as the blocks if the members are dense enough.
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
		// All subjects are members, so every chunk is a block and no masks are needed.
		return
	}
	m.buildMasks(members)
	m.chunked = len(members)*m.chunkShare >= len(m.chunks)*model.ChunkRows
}

// partitionList sets the members, and makes consecutive pieces of the list the blocks.
func (m *memberSet) partitionList(members []uint32) {
	m.setList(members)
	m.chunked, m.paged = false, false
}

// partitionPage is like partitionList, for members that were picked from the previous blocks.
func (m *memberSet) partitionPage(members []uint32) {
	m.setList(members)
	m.chunked, m.paged = false, m.chunked
}

// placeOf returns the index of the block that contains a member, and the member's row in that
// block.
func (m *memberSet) placeOf(number uint32) (block, i int) {
	switch chunk := int(number >> model.ChunkBits); {
	case !m.chunked:
		at := slices.Index(m.list, number)
		return at / expr.BlockSize, at % expr.BlockSize
	// Chunks without members are not blocks.
	case len(m.masks) > 0:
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

// restrict reduces the universe to the given members. A universe of chunks remains a universe of
// chunks however few members are left, so that it still reads cached columns.
func (m *memberSet) restrict(members []uint32) {
	m.setList(members)
	m.cacheKey, m.narrowed = "", true
	if m.chunked {
		m.buildMasks(members)
	}
}

// restrictRows reduces a universe of chunks to the given rows, without building a list. The entries
// of kept must ascend by chunk, and must not be empty.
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
	// A universe of all subjects has no masks, and then nothing is removed.
	for chunk := range m.masks {
		set[chunk] = set[chunk].And(m.masks[chunk])
	}
}

// buildMasks sets masks and chunks from a list of members.
func (m *memberSet) buildMasks(members []uint32) {
	m.masks = buffers.Sized(m.masks, m.root.ChunkCount())
	m.chunks = m.chunks[:0]
	clear(m.masks)
	// Consecutive members usually share a word of a mask, so the word is built in a register and
	// stored once.
	for i := 0; i < len(members); {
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

// narrowedKey returns a hash of the members of a narrowed universe of chunks, for the keys of
// cached aggregates. It returns "" if the universe is not narrowed.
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
