package screen

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// screenProgram is the compiled form of all screens with the same shape, that is, of screens that
// differ only in their constants. See expressions for the roles of picks and shows.
type screenProgram struct {
	// catalog is the catalog with which the programs were compiled.
	catalog *model.Catalog
	picks   *expr.Program
	shows   *expr.Program
	// formats holds the display formats of the columns; see protocol.ScreenResult.
	formats []string
	// kinds lists the tag kinds that the expressions name.
	kinds []string
	// subjects lists the subject keys that the expressions name.
	subjects []string
	// bytes is the memory of the instructions.
	bytes int
	reads func() *model.Reads

	// units lists the units from which picks and shows are linked. A unit has its program in picks,
	// and has no shows.
	units []*screenProgram
	// keptBytes is the memory that the cache counts for the program. holders counts the references
	// from the cache's map and from cached programs that link this unit. The mutex of
	// screenPrograms guards both.
	keptBytes, holders int

	// The same shape may occur both as a screen and as the option among, and its usages differ
	// between the two.
	usages, amongUsages cachedUsages

	// thresholds caches the result of diagnoser.thresholds.
	thresholds atomic.Pointer[[]int]
	// suspects caches the result of diagnoser.findSuspects, by diagnoser.item.
	suspects [2]atomic.Pointer[expr.Suspects]
}

// programKind says how the expressions of a request are compiled.
type programKind uint8

const (
	// screenKind compiles all expressions together.
	screenKind programKind = iota
	// groupsKind moves the sort keys to the program shows, for a request for groups.
	groupsKind
	// linkedKind links the programs from units, if possible (link.go).
	linkedKind
	// unitKind is the kind of the units themselves.
	unitKind
)

// kindOf returns how a screen and its option among are compiled. A screen with filters, a selection
// or several sort keys is linked, because these have too many combinations to compile each
// combination.
func kindOf(q *protocol.Screen) programKind {
	if len(q.Columns) > 0 && (len(q.Filters) > 0 || len(q.Select) > 0 || len(q.Sort) > 1) {
		return linkedKind
	}
	return screenKind
}

const (
	// maxProgramBytes is the maximum memory of the cached programs. A typical program takes 2 KB,
	// but a program whose columns use each other many times can take megabytes.
	maxProgramBytes = 16 << 20
	// keptProgramBytes estimates the memory of a cached program apart from its instructions and its
	// shape. Its usages take most of this memory.
	keptProgramBytes = 4 << 10
)

// screenPrograms caches the programs and the units of one catalog by their shape.
type screenPrograms struct {
	// neverLink is set only by tests.
	neverLink bool

	mu      sync.Mutex
	catalog *model.Catalog
	byShape map[string]*screenProgram
	bytes   int
}

// programFor returns the program of a screen, and leaves the screen's constants in e. It parses and
// compiles the screen only if no program is cached for its shape.
func (s *screenPrograms) programFor(q *protocol.Screen, names screenCatalog, e *expressions,
	kind programKind) (*screenProgram, error) {
	scanErr := e.scan(q, names, kind)
	if scanErr == nil {
		if p := s.find(names, e.shape.Key); p != nil {
			return p, nil
		}
	}
	if err := e.parse(q, names); err != nil {
		return nil, err
	}
	var p *screenProgram
	if kind == linkedKind && scanErr == nil && !s.neverLink {
		p = s.link(q, names, e)
	}
	if p == nil {
		var err error
		if p, err = e.compile(q, names); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(e.complete(p, names), scanErr); err != nil {
		return nil, err
	}
	s.keep(string(e.shape.Key), p)
	return p, nil
}

// find returns the cached program of a shape, or nil if there is no valid program.
func (s *screenPrograms) find(names screenCatalog, shape []byte) *screenProgram {
	s.mu.Lock()
	p := s.byShape[string(shape)]
	s.mu.Unlock()
	if p == nil || !p.validFor(names) {
		return nil
	}
	return p
}

// validFor reports whether the program was compiled with the current catalog, and all tag kinds and
// subjects that it names still exist.
func (s *screenProgram) validFor(names screenCatalog) bool {
	return s.catalog == names.root.Catalog() &&
		!slices.ContainsFunc(s.kinds, func(kind string) bool { return !names.HasTagKind(kind) }) &&
		!slices.ContainsFunc(s.subjects, func(key string) bool { return !names.HasSubject(key) })
}

// keep caches a program, and evicts other programs at random until it fits. It does not evict a
// unit that cached programs link, because they would keep the unit's memory alive.
func (s *screenPrograms) keep(shape string, p *screenProgram) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byShape == nil || s.catalog != p.catalog {
		for other := range s.byShape {
			s.drop(other)
		}
		s.catalog = p.catalog
		s.byShape = map[string]*screenProgram{}
	}
	s.drop(shape)
	p.keptBytes = p.bytes + len(shape) + keptProgramBytes
	s.byShape[shape] = p
	s.adjustHolders(p, 1)
	// Evicting a linked program releases its units, which a second round can then evict.
	for range 2 {
		for other, kept := range s.byShape {
			if s.bytes <= maxProgramBytes {
				return
			}
			if kept != p && kept.holders == 1 {
				s.drop(other)
			}
		}
	}
}

// drop removes the program of a shape from the cache, if it is there. The caller holds mu.
func (s *screenPrograms) drop(shape string) {
	if p := s.byShape[shape]; p != nil {
		s.adjustHolders(p, -1)
		delete(s.byShape, shape)
	}
}

// adjustHolders adds delta, which is 1 or -1, to the holders of a program. A program's memory
// counts while it has a holder, and for that time the program holds its units.
func (s *screenPrograms) adjustHolders(p *screenProgram, delta int) {
	p.holders += delta
	// Only gaining the first holder or losing the last holder changes anything else.
	if p.holders != max(delta, 0) {
		return
	}
	s.bytes += delta * p.keptBytes
	for _, unit := range p.units {
		s.adjustHolders(unit, delta)
	}
}

// typeOfKey returns the type of sort key i. The sort keys are in shows for groups, and otherwise in
// picks.
func (s *screenProgram) typeOfKey(e *expressions, i int) expr.Type {
	if e.grouped {
		return s.shows.Type(i)
	}
	return s.picks.Type(e.firstKey() + i)
}
