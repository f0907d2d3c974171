package screen

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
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
	// chunkShare is a copy of columnCache.chunkShare. Members are dense if they make up at least
	// 1/chunkShare of the rows of their chunks.
	chunkShare int
	// owned caches which subjects this shard owns. It is nil if the query runs on this node alone.
	owned *ownedSets

	// list holds the subject numbers of the members. After restrictRows it is built only on demand,
	// so read it through the method numbers.
	list []uint32
	// unlisted is the number of members while the field list has not been built, and only the masks
	// say who the members are. It is 0 otherwise.
	unlisted int
	// listBuffer is the memory in which the method numbers builds the list from the masks.
	listBuffer []uint32
	// groups holds the group of each member in a request for groups. It is nil otherwise.
	groups []int32
	// foreign counts the subjects of the opened universe that other shards own.
	foreign int
	// chunked is set if the blocks are chunks.
	chunked bool
	// narrowed is set once the universe has been restricted, for example by "fresh" or "among".
	narrowed bool
	// paged is set if the members are the rows of a result's page, and were picked from a universe
	// of chunks. Each member then has a visible report, and the columns that were read for the
	// chunks are probably cached.
	paged bool
	// masks is indexed by chunk, and has one bit for each member. In a universe of chunks, it is
	// empty if all subjects are members.
	masks []expr.Bits
	// chunks lists the chunks that have members, so block i is chunk chunks[i]. It is unused if
	// there are no masks.
	chunks []int32

	// cacheKey identifies the members and their date in the keys of cached aggregates. It is empty
	// until it is computed.
	cacheKey string
}

// end drops the references to the query, and frees the buffer if it has grown large.
func (m *memberSet) end() {
	m.root, m.groups = nil, nil
	m.setList(nil)
	if cap(m.listBuffer) > maxScreened {
		m.listBuffer = nil
	}
	m.narrowed, m.foreign = false, 0
}

// size returns an upper bound on the number of members on all shards. It is not exact, because this
// node does not see how other shards narrow their members.
func (m *memberSet) size() int { return m.count() + m.foreign }

// count returns the number of members on this node.
func (m *memberSet) count() int { return len(m.list) + m.unlisted }

// numbers returns the subject numbers of this node's members. It builds the list from the masks if
// necessary.
func (m *memberSet) numbers() []uint32 {
	if m.unlisted > 0 {
		m.listBuffer = m.listBuffer[:0]
		for _, chunk := range m.chunks {
			m.listBuffer = pit.AppendRows(m.listBuffer, int(chunk), m.masks[chunk])
		}
		m.setList(m.listBuffer)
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
	// Members that are too few even for one chunk need no closer look.
	m.chunked = m.denseIn(model.ChunkRows)
	if !m.chunked {
		return
	}
	if len(members) == len(m.root.AllSubjects()) && m.denseIn(int(m.root.SubjectLimit())) {
		// All subjects are members, so every chunk is a block and no masks are needed.
		return
	}
	m.buildMasks(members)
	m.chunked = m.denseIn(len(m.chunks) * model.ChunkRows)
}

// denseIn reports whether the members in m.list make up at least 1/chunkShare of a number of rows.
// No members are dense while chunks are turned off.
func (m *memberSet) denseIn(rows int) bool {
	return len(m.list)*m.chunkShare >= rows && m.root.Switches().On(caches.Chunks)
}

// partitionList sets the members, and uses consecutive pieces of their list as the blocks.
func (m *memberSet) partitionList(members []uint32) {
	m.setList(members)
	m.chunked, m.paged = false, false
}

// partitionPage is like partitionList, for the rows of a result's page, which were picked from the
// current members.
func (m *memberSet) partitionPage(members []uint32) {
	m.setList(members)
	m.paged = m.chunked
	m.chunked = false
}

// placeOf returns the index of the block that contains a member, and the member's row in that
// block.
func (m *memberSet) placeOf(number uint32) (block, row int) {
	chunk := int(number >> model.ChunkBits)
	switch {
	case !m.chunked:
		index := slices.Index(m.list, number)
		return index / expr.BlockSize, index % expr.BlockSize
	case len(m.masks) > 0:
		// Chunks without members are not blocks.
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
// of the argument must ascend by chunk, and each entry must have at least one row.
func (m *memberSet) restrictRows(kept []notices.ChunkRows) {
	// Start from empty masks.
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
		// The masks of a list are absent or outdated.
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
		chunk := first >> model.ChunkBits
		row := first & model.ChunkMask
		m.masks[chunk][row/64] |= word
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
