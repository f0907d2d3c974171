package screen

import (
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// groupNumbers numbers the groups by a key, from 0 in the order in which screens met them. It is
// cached with the derived column that has the group of each subject.
type groupNumbers struct {
	mu      sync.Mutex
	numbers map[string]int32
	names   []string // by number
}

// number returns the number of a group; negative = it has no name, and so there is none. The caller
// holds mu.
func (g *groupNumbers) number(name string) int32 {
	if name == "" {
		return -1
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

// spareGroups is how many numbers of groups may be out of use besides one for each subject.
const spareGroups = 1024

// full reports whether so many numbers are out of use that new ones are given.
func (g *groupNumbers) full(subjects int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.names) > 2*subjects+spareGroups
}

// universeGroups is the groups of a universe by a key.
type universeGroups struct {
	key expr.GroupKey
	*groupNumbers
	column *derivedColumn // nil = it is not cached
}

// groupLookup has the groups by each key that a query uses, so that their numbers stay the same
// until it ends.
type groupLookup struct {
	cache  *columnCache
	reader *pit.Reader
	used   []universeGroups
}

func (gl *groupLookup) end() {
	clear(gl.used)
	gl.used = gl.used[:0]
}

// byKey returns the groups by a key.
func (gl *groupLookup) byKey(key expr.GroupKey) *universeGroups {
	for i := range gl.used {
		if gl.used[i].key == key {
			return &gl.used[i]
		}
	}
	g := universeGroups{key: key}
	id := derivedKey{epoch: gl.reader.Root.Epoch(), slot: groupSlot, derivedID: derivedID{id: key.Kind, column: attributeColumn(key.By)}}
	g.column = gl.cache.groupColumn(&id, gl.reader.Root)
	if g.column != nil {
		g.groupNumbers = g.column.groups
	} else {
		g.groupNumbers = newGroupNumbers()
	}
	gl.used = append(gl.used, g)
	return &gl.used[len(gl.used)-1]
}

// groupColumn returns the derived column of groups, or nil where there is no room for views.
func (c *columnCache) groupColumn(key *derivedKey, rt *model.Root) *derivedColumn {
	column := c.derivedColumn(key, rt.ChunkCount(), true)
	if column == nil || !column.groups.full(int(rt.SubjectLimit())) {
		return column
	}
	c.forget(key)
	return c.derivedColumn(key, rt.ChunkCount(), true)
}

func newGroupNumbers() *groupNumbers { return &groupNumbers{numbers: map[string]int32{}} }

// groupName returns the group of a subject, "" = none. Of several tags of the kind it is the first
// byte by byte, which is how they are stored.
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

// Groups implements expr.Source.
func (s *subjectBlock) Groups(key expr.GroupKey, dst []int32) []int32 {
	if key.All {
		clear(dst)
		if s.universe.members.groups != nil {
			copy(dst, s.universe.members.groups[s.first:])
		}
		return dst
	}
	g := s.universe.groups.byKey(key)
	// The cached groups are those of today.
	if r := &s.universe.reader; s.Chunk >= 0 && g.column != nil && (!r.PastAttributes() || !r.Root.HasTimelines(s.Chunk)) {
		for i, n := range s.groupsOfChunk(g)[:len(dst)] {
			dst[i] = int32(n)
		}
		return dst
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range dst {
		dst[i] = -1
		if s.Members.Has(i) {
			dst[i] = g.number(groupName(&key, s.universe.reader.Subject(s.Number(i))))
		}
	}
	return dst
}

// groupsOfChunk returns the numbers of the groups of a chunk's subjects. Each write of attributes
// that changes a subject of the chunk makes them anew.
func (s *subjectBlock) groupsOfChunk(g *universeGroups) []float64 {
	at := &g.column.views[s.Chunk]
	edit := s.universe.Root.AttributeVersion(s.Chunk)
	before := at.Load()
	if before != nil && before.version == edit {
		return before.use()
	}
	v := &columnView{slot: at, version: edit}
	g.mu.Lock()
	for i := range v.values {
		v.values[i] = -1
		if of := s.universe.Root.LookupSubject(uint32(s.Chunk<<model.ChunkBits | i)); of != nil {
			v.values[i] = float64(g.number(groupName(&g.key, of)))
		}
	}
	g.mu.Unlock()
	if before == nil || before.version < edit {
		s.universe.service.columns.publish(v, before)
	}
	return v.use()
}
