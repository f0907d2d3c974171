package screen

import (
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// A function of the universe can compare each subject only with its peers, such as the subjects of
// the same industry. An expr.GroupKey says which attribute or kind of tag defines these groups.
// Comparing the names of groups would be slow, so this file gives each name a small number, and
// caches each subject's number in a derived column.
//
// The request protocol.Groups, which returns one row for each group, uses a separate mechanism; see
// groups.go.

// noGroupNumber is the group number of a subject that belongs to no group.
const noGroupNumber = -1

// groupNumbers assigns numbers to the groups of one expr.GroupKey, from 0 in the order in which
// screens meet the groups. It is cached with the derived column that holds each subject's group
// number.
type groupNumbers struct {
	mu      sync.Mutex
	numbers map[string]int32
	// names is indexed by group number.
	names []string
}

// number returns the number of a group, and assigns the next number if the name is new. An empty
// name means no group. The caller holds mu.
func (g *groupNumbers) number(name string) int32 {
	if name == "" {
		return noGroupNumber
	}
	n, ok := g.numbers[name]
	if !ok {
		n = int32(len(g.names))
		name = strings.Clone(name)
		g.numbers[name] = n
		g.names = append(g.names, name)
	}
	return n
}

// name returns the name of a group.
func (g *groupNumbers) name(number int32) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.names[number]
}

// spareGroups keeps a numbering of few subjects from being replaced too often; see isBloated.
const spareGroups = 1024

// isBloated reports whether the groups should be numbered afresh. A name keeps its number after its
// last subject has left the group, so unused numbers accumulate. The subjects can use at most one
// number each, so a numbering with more than twice as many names, plus spareGroups, is mostly
// unused.
func (g *groupNumbers) isBloated(subjects int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.names) > 2*subjects+spareGroups
}

// universeGroups is the numbering of groups that one query uses for one key.
type universeGroups struct {
	key expr.GroupKey
	*groupNumbers
	// column holds each subject's group number. It is nil if the numbers are not cached.
	column *derivedColumn
}

// groupLookup holds the numbering for each group key that a query uses, so that the numbers stay
// the same until the query ends, even if the cache replaces the numbering.
type groupLookup struct {
	cache  *columnCache
	reader *pit.Reader
	used   []universeGroups
}

func (gl *groupLookup) end() {
	clear(gl.used)
	gl.used = gl.used[:0]
}

// byKey returns the query's numbering for a group key. It uses the cached numbering if possible.
func (gl *groupLookup) byKey(key expr.GroupKey) *universeGroups {
	for i := range gl.used {
		if gl.used[i].key == key {
			return &gl.used[i]
		}
	}
	g := universeGroups{key: key}
	cacheKey := derivedKey{
		epoch:     gl.reader.Root.Epoch(),
		slot:      groupSlot,
		derivedID: derivedID{id: key.Kind, column: attributeColumn(key.By)},
	}
	g.column = gl.cache.groupColumn(&cacheKey, gl.reader.Root)
	if g.column != nil {
		g.groupNumbers = g.column.groups
	} else {
		g.groupNumbers = newGroupNumbers()
	}
	gl.used = append(gl.used, g)
	return &gl.used[len(gl.used)-1]
}

// groupColumn returns the derived column of group numbers for a key, or nil if the cache is
// disabled. It replaces a column whose numbering is bloated.
func (c *columnCache) groupColumn(key *derivedKey, rt *model.Root) *derivedColumn {
	column := c.derivedColumn(key, rt.ChunkCount(), c.admits(caches.GroupNumbers))
	if column == nil || !column.groups.isBloated(int(rt.SubjectLimit())) {
		return column
	}
	c.forget(key)
	return c.derivedColumn(key, rt.ChunkCount(), true)
}

func newGroupNumbers() *groupNumbers { return &groupNumbers{numbers: map[string]int32{}} }

// groupName returns the name of a subject's group, or "" if the subject has none. If the subject
// has several tags of the key's kind, the first tag in byte order counts; tags are stored in that
// order.
func groupName(key *expr.GroupKey, s *protocol.Subject) string {
	switch key.By {
	case expr.Category:
		return s.Category
	case expr.Status:
		return s.Status
	}
	for i := range s.Tags {
		if s.Tags[i].Kind == key.Kind {
			return s.Tags[i].Text
		}
	}
	return ""
}

// Groups implements expr.Source. It returns the group number of each row of the block.
func (s *subjectBlock) Groups(key expr.GroupKey, dst []int32) []int32 {
	if key.All {
		// The expression names no grouping. All members then form group 0. Only in a
		// protocol.Groups request do they already have groups, which apply here too.
		clear(dst)
		if s.universe.members.groups != nil {
			copy(dst, s.universe.members.groups[s.first:])
		}
		return dst
	}
	g := s.universe.groups.byKey(key)
	r := &s.universe.reader
	isCached := s.Chunk >= 0 && g.column != nil
	// The cached numbers reflect today's attributes. They apply to a query of past attributes only
	// if no subject of the chunk has a history of attributes.
	if isCached && (!r.PastAttributes() || !r.Root.HasTimelines(s.Chunk)) {
		for i, n := range s.groupsOfChunk(g)[:len(dst)] {
			dst[i] = int32(n)
		}
		return dst
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range dst {
		dst[i] = noGroupNumber
		if s.Members.Has(i) {
			dst[i] = g.number(groupName(&key, s.universe.reader.Subject(s.Number(i))))
		}
	}
	return dst
}

// groupsOfChunk returns the group number of each subject of the block's chunk. It recomputes the
// numbers after each write that changes attributes in the chunk.
func (s *subjectBlock) groupsOfChunk(g *universeGroups) []float64 {
	pointer := &g.column.views[s.Chunk]
	version := s.universe.Root.AttributeVersion(s.Chunk)
	cached := pointer.Load()
	if cached != nil && cached.version == version {
		s.universe.service.switches.NoteUse(caches.GroupNumbers)
		return cached.use()
	}
	v := &columnView{slot: pointer, version: version}
	g.mu.Lock()
	for i := range v.values {
		v.values[i] = noGroupNumber
		if subject := s.universe.Root.LookupSubject(uint32(s.Chunk<<model.ChunkBits | i)); subject != nil {
			v.values[i] = float64(g.number(groupName(&g.key, subject)))
		}
	}
	g.mu.Unlock()
	// A query of an older root must not replace the view of a newer root.
	if cached == nil || cached.version < version {
		s.universe.service.columns.publish(v, cached)
	}
	return v.use()
}
