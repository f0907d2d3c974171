package screen

import (
	"slices"
	"unsafe"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// A watch runs the same screen repeatedly, while writes change only a few of its subjects. It
// therefore remembers which subjects were in the universe, which subjects matched, and the leaders.
// The leaders are the first matches in sort order: the rows up to the end of the page, and a few
// more in reserve. An update runs the screen only on the changed subjects and the leaders
// (plan_live.go).
//
// Any other subject is unchanged, and was behind all leaders. It is therefore still behind the last
// unchanged leader, so the new order is exact up to that leader. If that does not cover the whole
// page, the screen runs in full. In both cases, columns are computed only for rows that are new or
// have changed.
//
// For example, let the page have two rows, and the leaders be A, B and C. If A drops, the page
// becomes B, C. If A and B both drop, only C is certain, and the screen runs in full.

// LivePage is what one watch remembers between the runs of its screen. It keeps no root alive. The
// zero value remembers nothing. A LivePage belongs to one screen, and is not safe for concurrent
// use.
type LivePage struct {
	// valid is set if the last run succeeded and filled in the other fields.
	valid bool
	// draft is the model.Root.Draft of the last run, a number that increases with every change of
	// the data.
	draft  uint64
	shared sharedInputs
	// reads lists the tables and the other subjects that the screen reads.
	reads model.Reads

	// universe holds the members that have a visible report, and matches holds the members that
	// satisfy the condition. Their sizes are the result's Universe and Total.
	universe, matches subjectBits
	// leftOut holds the overdue and delisted subjects. Its size is the result's LeftOut.
	leftOut subjectBits
	// leaders holds subject numbers in sort order, starting with the first match.
	leaders []uint32
	// reused has one entry for each row of the latest page: the row's position on the page before,
	// or rowNotReused if the row is new or has changed. LiveScreen returns it.
	reused []int32
}

// Journal tells which subjects recent writes have changed.
type Journal interface {
	// Changed finds the subjects whose series in the given tables differ between two roots. from
	// and to are the draft numbers of these roots. It passes the subjects to the callback, in one
	// or more calls, and returns false if the journal does not know which subjects differ.
	Changed(from, to uint64, tableSlots []int, visit func(numbers []uint32)) bool
}

// sharedInputs identifies the inputs that all rows of a screen depend on, apart from the subjects
// that the function of() reads. If any of these inputs changes, the screen runs in full.
type sharedInputs struct {
	epoch uint64
	// These are the versions of the catalog, of the subjects and of the set of hidden subjects.
	catalog, subjects, hidden uint64
	moment                    asof.Moment
	// ages is a hash of the limits of age, and of the days from which they count.
	ages uint64
}

// sharedInputs returns those of the screen that the session has compiled.
func (s *Session) sharedInputs(program *screenProgram) sharedInputs {
	u := &s.universe
	rt := u.Root
	var buffer [64]byte
	ages := appendAges(buffer[:0], &u.reader, u.memberAge())
	ages = appendAges(ages, &u.reader, program.reads().Ages...)
	if among := s.compiler.narrowing.among.program; among != nil {
		ages = appendAges(ages, &u.reader, among.reads().Ages...)
	}
	// Without tables, UniverseVersion ignores reports and its date, and is the version of the
	// subjects alone.
	return sharedInputs{rt.Epoch(), rt.Catalog().Edition(), rt.UniverseVersion(nil, 0), rt.HiddenVersion(),
		u.reader.Moment, xxhash.Sum64(ages)}
}

// Bytes estimates the memory that the page keeps.
func (l *LivePage) Bytes() int {
	if !l.valid {
		return 0
	}
	// readsBytes is an allowance for the slices in l.reads.
	const readsBytes = 256
	setBytes := (cap(l.universe) + cap(l.matches) + cap(l.leftOut)) * int(unsafe.Sizeof(expr.Bits{}))
	// An element of either list has 4 bytes.
	listBytes := 4 * (cap(l.leaders) + cap(l.reused))
	return int(unsafe.Sizeof(*l)) + readsBytes + setBytes + listBytes
}

// record notes which subjects of a block belong to the universe, and which of them match.
func (l *LivePage) record(b *subjectBlock, members, passed expr.Bits) {
	l.universe.addRows(b, members)
	l.matches.addRows(b, passed)
}

// lastUnchanged returns the last leader that is not among the changed subjects.
func (l *LivePage) lastUnchanged(changed subjectBits) (number uint32, ok bool) {
	for _, n := range slices.Backward(l.leaders) {
		if !changed.has(n) {
			return n, true
		}
	}
	return 0, false
}

// livePolicy says when a page is updated instead of being computed in full.
type livePolicy struct {
	// reserve is the number of leaders kept beyond the page, to replace rows that leave the page.
	reserve int
	// An update is worthwhile if the universe is at least this many times as large as the list of
	// subjects to test. A universe of chunks has the higher factor, because chunks are cheaper to
	// scan than lists.
	chunkFactor, listFactor int
}

var defaultLivePolicy = livePolicy{reserve: 12, chunkFactor: 16, listFactor: 2}

// prefersList reports whether evaluating a list of the given length costs less than evaluating the
// whole universe.
func (l livePolicy) prefersList(listed int, universe *memberSet) bool {
	if !universe.chunked {
		return listed*l.listFactor <= universe.count()
	}
	return listed*l.chunkFactor <= universe.count()
}

// liveWork is the working memory of a session for live pages.
type liveWork struct {
	// page is the LivePage of the current run, in which Session.pick records each block. It is nil
	// if the run is not for a watch.
	page *LivePage
	// changed holds the subjects that writes have changed since the last run.
	changed subjectBits
	// retest holds the changed members of the universe, and the leaders.
	retest subjectBits
	// list is a scratch buffer for subject numbers. An update lists the subjects to retest in it,
	// and takeLeaders later collects the new leaders in it.
	list []uint32
	// reusable holds the unchanged subjects of the previous page. If such a subject is on the new
	// page too, its columns need not be computed again.
	reusable subjectBits
}

// rowNotReused is the entry of LivePage.reused for a row that is new or has changed.
const rowNotReused = -1

// takeLeaders remembers the new leaders, and finds the rows of the new page that the previous page
// already had. It records these rows in LivePage.reused.
//
// On entry, ranked.onPage holds all new leaders, including those before and after the page. On
// return, it holds only the page's new and changed rows, whose columns must be computed. Its
// elements are indexes into ranked.list, the list of candidates.
func (l *liveWork) takeLeaders(ranked *screenPage) {
	watched := l.page
	// Find the subjects of the previous page that have not changed.
	previousPage := rank.Cut(ranked.cut, watched.leaders)
	l.reusable = l.reusable.cleared(ranked.reader.Root)
	if len(previousPage) > 0 {
		l.reusable.addAll(previousPage)
		l.reusable.remove(l.changed)
	}
	// Collect the new leaders. They wait in l.list until the end, because previousPage shares
	// its memory with watched.leaders.
	l.list = l.list[:0]
	for _, candidateIndex := range ranked.onPage {
		l.list = append(l.list, ranked.list[candidateIndex].number)
	}
	newPage := rank.Cut(ranked.cut, ranked.onPage)
	previousRow := 0
	watched.reused = watched.reused[:0]
	// Compare the pages. The loop filters newPage in place, and keeps the rows to compute.
	ranked.onPage = newPage[:0]
	for _, candidateIndex := range newPage {
		number := ranked.list[candidateIndex].number
		if l.reusable.has(number) {
			// Unchanged rows keep their order, so the search continues from the last row found.
			previousRow += slices.Index(previousPage[previousRow:], number)
			watched.reused = append(watched.reused, int32(previousRow))
		} else {
			watched.reused = append(watched.reused, rowNotReused)
			ranked.onPage = append(ranked.onPage, candidateIndex)
		}
	}
	watched.leaders = append(watched.leaders[:0], l.list...)
}
