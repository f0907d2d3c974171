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

// screenProgram is what the expressions of screens of one shape compile to.
type screenProgram struct {
	catalog  *model.Catalog // with which they were compiled
	picks    *expr.Program
	shows    *expr.Program
	formats  []string // of the columns; see protocol.ScreenResult
	kinds    []string // of tags that they name
	subjects []string // that they name
	bytes    int      // of memory that it takes
	reads    func() *model.Reads

	// units are those that picks and shows link. A unit has only the field picks for its program.
	units []*screenProgram
	// The mutex of screenPrograms guards these. The holders are its map and the kept programs.
	keptBytes, holders int

	usages, amongUsages cachedUsages // one shape may be both a screen and an option

	thresholds atomic.Pointer[[]int]            // see diagnoser.thresholds
	suspects   [2]atomic.Pointer[expr.Suspects] // by diagnoser.item
}

// programKind says how the expressions of a request are compiled.
type programKind uint8

const (
	screenKind programKind = iota // All expressions are compiled together.
	groupsKind                    // The second program has the sort keys and the columns of groups.
	linkedKind                    // The programs are linked from units.
	unitKind                      // It is the kind of the units themselves.
)

// kindOf returns the kind of a screen and of its option among. Filters, selections and several sort
// keys have too many combinations to compile each.
func kindOf(q *protocol.Screen) programKind {
	if len(q.Columns) > 0 && (len(q.Filters) > 0 || len(q.Select) > 0 || len(q.Sort) > 1) {
		return linkedKind
	}
	return screenKind
}

const (
	// maxProgramBytes bounds the programs that are kept. One takes 2 KB mostly, and megabytes where
	// columns use each other many times.
	maxProgramBytes = 16 << 20
	// keptProgramBytes estimates the memory of a kept program besides its instructions and its
	// shape. Most of that is its usages.
	keptProgramBytes = 4 << 10
)

// screenPrograms keeps the programs of one catalog by the shape of their screens, and the units
// from which some of them are linked.
type screenPrograms struct {
	neverLink bool // Only tests set it.

	mu      sync.Mutex
	catalog *model.Catalog
	byShape map[string]*screenProgram
	bytes   int
}

// programFor returns the program of a screen's expressions, which are parsed and compiled if none
// is kept.
func (s *screenPrograms) programFor(q *protocol.Screen, names screenCatalog, e *expressions, kind programKind) (*screenProgram, error) {
	unscanned := e.scan(q, names, kind)
	if unscanned == nil {
		if p := s.find(names, e.shape.Key); p != nil {
			return p, nil
		}
	}
	if err := e.parse(q, names); err != nil {
		return nil, err
	}
	var p *screenProgram
	if kind == linkedKind && unscanned == nil && !s.neverLink {
		p = s.link(q, names, e)
	}
	if p == nil {
		var err error
		if p, err = e.compile(q, names); err != nil {
			return nil, err
		}
	}
	if err := cmp.Or(e.complete(p, names), unscanned); err != nil {
		return nil, err
	}
	s.keep(string(e.shape.Key), p)
	return p, nil
}

// find returns the program of a shape, or nil if there is none for the catalog as it is.
func (s *screenPrograms) find(names screenCatalog, shape []byte) *screenProgram {
	s.mu.Lock()
	p := s.byShape[string(shape)]
	s.mu.Unlock()
	if p == nil || !p.validFor(names) {
		return nil
	}
	return p
}

// validFor reports whether the program is that of a catalog as it is.
func (s *screenProgram) validFor(names screenCatalog) bool {
	return s.catalog == names.root.Catalog() && !slices.ContainsFunc(s.kinds, func(kind string) bool { return !names.HasTagKind(kind) }) &&
		!slices.ContainsFunc(s.subjects, func(key string) bool { return !names.HasSubject(key) })
}

// keep adds a program, and evicts others at random until it fits. A unit that is in use stays,
// because the programs that link it would keep its memory alive.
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
	for range 2 { // The first round may only release the units that the second evicts.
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

func (s *screenPrograms) drop(shape string) {
	if p := s.byShape[shape]; p != nil {
		s.adjustHolders(p, -1)
		delete(s.byShape, shape)
	}
}

// adjustHolders adds 1 or -1 to the holders of a program. Its memory counts while it has any.
func (s *screenPrograms) adjustHolders(p *screenProgram, delta int) {
	p.holders += delta
	if p.holders != max(delta, 0) {
		return
	}
	s.bytes += delta * p.keptBytes
	for _, unit := range p.units {
		s.adjustHolders(unit, delta)
	}
}

// typeOfKey returns the type of a sort key. Groups are sorted by what they show, subjects by what
// picks them.
func (s *screenProgram) typeOfKey(e *expressions, i int) expr.Type {
	if e.grouped {
		return s.shows.Type(i)
	}
	return s.picks.Type(e.firstKey() + i)
}
