package screen

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// This file caches compiled screens, so that most requests need no parsing or compiling. The
// cache's key is the shape of a screen: its expressions with the values of the literals left out.
// "pe < 20" and "pe < 15" have the same shape and share one program, which receives 20 or 15 as a
// constant when it runs.
//
// Some screens have too many shapes for that, because their users combine filters and columns
// freely. The parts of such a screen are compiled and cached separately, as units, and its program
// is linked from these units (link.go).

// screenProgram is the compiled form of all screens with the same shape.
type screenProgram struct {
	// catalog is the catalog with which the programs were compiled.
	catalog *model.Catalog
	// The program "picks" evaluates the condition and the sort keys, and the program "shows"
	// computes the output columns.
	picks *expr.Program
	shows *expr.Program
	// formats holds the display formats of the columns; see protocol.ScreenResult.
	formats []string
	// kinds lists the tag kinds that the expressions name.
	kinds []string
	// subjects lists the subject keys that the expressions name.
	subjects []string
	// spans lists the flows whose spans affect the result, and spanPlaces has the name of the
	// expression of each (spans.go).
	spans      []expr.SpanUse
	spanPlaces []string
	// typeCount is the number of report types that existed when the programs were compiled.
	typeCount int
	// bytes is the memory of the instructions.
	bytes int
	// reads returns the tables, formulas and other subjects that the programs read.
	reads func() *model.Reads

	// sheetQuery is set if the entry is the form of a request for a saved screen (sheet_query.go).
	// Such an entry has no programs.
	sheetQuery *sheetQuery

	// units lists the separately compiled parts from which both programs are linked. It is empty if
	// they are not linked. A unit is itself a screenProgram. Its instructions are in the field
	// picks, and its field shows is nil.
	units []*screenProgram
	// keptBytes is the memory that the cache counts for the program. screenPrograms.mu guards it.
	keptBytes int
	// holders is a reference count, and the cache counts the program's memory while it is positive.
	// The entry in the cache's map is one reference. A unit has one more for each use by a linked
	// program that is itself referenced. screenPrograms.mu guards the count.
	holders int

	// usages caches how the expressions use their data, which the audit needs for notices. A screen
	// and an option "among" can have the same shape but different usages, so amongUsages caches
	// those of the option.
	usages, amongUsages cachedUsages

	// thresholds and suspects cache what the diagnosis of a screen finds in the program's
	// expressions (diagnosis.go). thresholds holds the result of diagnoser.thresholds.
	thresholds atomic.Pointer[[]int]
	// suspects holds the results of diagnoser.findSuspects, indexed by the expression of the
	// program "picks" that was examined.
	suspects [2]atomic.Pointer[expr.Suspects]
}

// programKind says how the expressions of a request are compiled.
type programKind uint8

const (
	// screenKind compiles all expressions together.
	screenKind programKind = iota
	// groupsKind moves the sort keys to the program "shows", for a request for groups.
	groupsKind
	// linkedKind links the programs from units, if possible (link.go).
	linkedKind
	// unitKind is the kind of the units themselves.
	unitKind
	// sheetKind is the kind of the forms of requests that read a sheet.
	sheetKind
)

// kindOf returns how a screen and its option "among" are compiled. Filters, the field "select" and
// sort keys can combine a screen's columns in too many ways to compile each combination, so a
// screen that combines its columns in one of these ways is linked.
func kindOf(q *protocol.Screen) programKind {
	combinesColumns := len(q.Filters) > 0 || len(q.Select) > 0 || len(q.Sort) > 1
	if len(q.Columns) > 0 && combinesColumns {
		return linkedKind
	}
	return screenKind
}

const (
	// maxProgramBytes is the maximum memory of the cached programs. A typical program takes 2 KB,
	// but a program whose columns use each other many times can take megabytes.
	maxProgramBytes = 16 << 20
	// keptProgramBytes estimates the memory of a cached program apart from its instructions and its
	// shape. Most of this memory is in screenProgram.usages.
	keptProgramBytes = 4 << 10
)

// screenPrograms caches the programs and the units of one catalog by their shape.
type screenPrograms struct {
	switches *caches.Switches

	mu      sync.Mutex
	catalog *model.Catalog
	byShape map[string]*screenProgram
	// bytes is the sum of keptBytes over all programs that have holders.
	bytes int
}

// programFor returns the program of a screen, and leaves the screen's constants in e. It parses and
// compiles the screen only if no program is cached for its shape.
func (s *screenPrograms) programFor(q *protocol.Screen, names screenCatalog, e *expressions,
	kind programKind) (*screenProgram, error) {
	// Scanning yields the shape and the constants, and is much cheaper than parsing. If the scan
	// fails, the screen is still parsed and compiled, and the scan's error is returned only if
	// these steps find none.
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
	if kind == linkedKind && scanErr == nil && s.switches.On(caches.Linking) {
		p = s.link(q, names, e)
	}
	// The screen is not of the linked kind, or it could not be linked.
	if p == nil {
		var err error
		if p, err = e.compile(q, names); err != nil {
			return nil, err
		}
	}
	if len(p.units) > 0 {
		s.switches.NoteUse(caches.Linking)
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
	s.switches.NoteUse(caches.Programs)
	return p
}

// newProgram returns an empty program that is valid for the catalog. The report types decide which
// values a program leaves out of its comparisons (comparingCatalog).
func (s screenCatalog) newProgram() *screenProgram {
	return &screenProgram{catalog: s.root.Catalog(), typeCount: len(s.root.Types())}
}

// validFor reports whether the program was compiled with the current catalog and report types, and
// all tag kinds and subjects that it names still exist.
func (s *screenProgram) validFor(names screenCatalog) bool {
	return s.catalog == names.root.Catalog() && s.typeCount == len(names.root.Types()) &&
		!slices.ContainsFunc(s.kinds, func(kind string) bool { return !names.HasTagKind(kind) }) &&
		!names.lacksAnySubject(s.subjects)
}

// acrossUniverse reports whether the expressions themselves call a function of the universe.
func (s *screenProgram) acrossUniverse() bool {
	return s.picks.AcrossUniverse() || s.shows.AcrossUniverse()
}

// rowsAreIndependent reports whether a row depends on no other subject, except through the function
// of(). That rules out functions of the universe, formulas that contain them, and the last day of a
// table, which a report of any subject may move.
func (s *screenProgram) rowsAreIndependent() bool {
	return !s.acrossUniverse() && len(s.reads().Formulas) == 0 && len(s.reads().Ends) == 0
}

// addNamesOf makes the program depend on the tag kinds and subjects that another program names.
func (s *screenProgram) addNamesOf(other *screenProgram) {
	for _, kind := range other.kinds {
		addName(&s.kinds, kind)
	}
	for _, key := range other.subjects {
		addName(&s.subjects, key)
	}
}

// keep caches a program, and evicts other programs at random until the cache is within its limit.
// It does not evict a unit that cached programs link, because those programs would keep the unit's
// memory alive.
func (s *screenPrograms) keep(shape string, p *screenProgram) {
	if !s.switches.On(caches.Programs) {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	// The cache holds the programs of only one catalog.
	if s.byShape == nil || s.catalog != p.catalog {
		for cachedShape := range s.byShape {
			s.drop(cachedShape)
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
		for cachedShape, cached := range s.byShape {
			if s.bytes <= maxProgramBytes {
				return
			}
			onlyInMap := cached.holders == 1
			if cached != p && onlyInMap {
				s.drop(cachedShape)
			}
		}
	}
}

// drop removes the program of a shape from the cache, if it is there. The caller must have locked
// s.mu.
func (s *screenPrograms) drop(shape string) {
	if p := s.byShape[shape]; p != nil {
		s.adjustHolders(p, -1)
		delete(s.byShape, shape)
	}
}

// adjustHolders adds delta, which is 1 or -1, to the holders of a program. While a program has
// holders, its memory counts in s.bytes, and it is a holder of each of its units. The caller must
// have locked s.mu.
func (s *screenPrograms) adjustHolders(p *screenProgram, delta int) {
	p.holders += delta
	gainedFirst := delta > 0 && p.holders == 1
	lostLast := delta < 0 && p.holders == 0
	if !gainedFirst && !lostLast {
		return
	}
	s.bytes += delta * p.keptBytes
	for _, unit := range p.units {
		s.adjustHolders(unit, delta)
	}
}

// typeOfKey returns the type of sort key i. The sort keys are in the program "shows" in a request
// for groups, and otherwise in the program "picks".
func (s *screenProgram) typeOfKey(e *expressions, i int) expr.Type {
	if e.grouped {
		return s.shows.Type(i)
	}
	return s.picks.Type(e.firstKey() + i)
}
