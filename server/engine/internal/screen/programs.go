package screen

import (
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
	formats  []string  // of the columns; see protocol.ScreenResult
	kinds    []string  // of tags that they name
	subjects []string  // that they name
	machines sync.Pool // of *screenMachines
	bytes    int       // of memory that it takes
	reads    func() *model.Reads

	usages, amongUsages keptUsages // one shape may be both a screen and an option

	thresholds atomic.Pointer[[]int]            // see diagnoser.thresholds
	suspects   [2]atomic.Pointer[expr.Suspects] // by diagnoser.item
}

// screenMachines runs a screenProgram.
type screenMachines struct{ picks, shows *expr.Machine }

// Bounds of the programs that are kept. One takes 2 KB mostly, and megabytes where columns use each
// other many times.
const (
	maxScreenPrograms = 256
	maxProgramBytes   = 16 << 20
)

// screenPrograms keeps programs by the shape of their screens.
type screenPrograms struct {
	mu      sync.Mutex
	byShape map[string]*screenProgram
	bytes   int
}

// of returns the program of a screen's expressions, which are parsed and compiled if none is kept.
func (s *screenPrograms) of(q *protocol.Screen, names screenCatalog, e *expressions, grouped bool) (*screenProgram, error) {
	unscanned := e.scan(q, names, grouped)
	if unscanned == nil {
		if p := s.find(names, e.shape.Key); p != nil {
			return p, nil
		}
	}
	if err := e.parse(q, names); err != nil {
		return nil, err
	}
	p, err := e.compile(q, names)
	if err == nil {
		err = unscanned
	}
	if err != nil {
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
	if p == nil || !p.holds(names) {
		return nil
	}
	return p
}

// holds reports whether the program is that of a catalog as it is.
func (s *screenProgram) holds(names screenCatalog) bool {
	return s.catalog == names.root.Catalog() && !slices.ContainsFunc(s.kinds, func(kind string) bool { return !names.HasTagKind(kind) }) &&
		!slices.ContainsFunc(s.subjects, func(key string) bool { return !names.HasSubject(key) })
}

func (s *screenPrograms) keep(shape string, p *screenProgram) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byShape == nil {
		s.byShape = map[string]*screenProgram{}
	}
	s.drop(shape)
	for other := range s.byShape { // any one
		if len(s.byShape) < maxScreenPrograms && s.bytes+p.bytes <= maxProgramBytes {
			break
		}
		s.drop(other)
	}
	s.byShape[shape] = p
	s.bytes += p.bytes
}

func (s *screenPrograms) drop(shape string) {
	if p := s.byShape[shape]; p != nil {
		s.bytes -= p.bytes
		delete(s.byShape, shape)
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
