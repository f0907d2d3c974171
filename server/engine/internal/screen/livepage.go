package screen

import (
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// A watch runs the same screen repeatedly, while writes change only a few of its subjects. It
// therefore remembers which subjects were in the universe, which subjects matched, and the first
// matches in sort order. These first matches are the leaders. An update runs the screen only on the
// changed subjects and the leaders.
//
// Any other subject is unchanged, and was behind all leaders. It is therefore still behind the last
// unchanged leader, so the new order is exact up to that leader. If that does not cover the whole
// page, the screen runs in full. In both cases, columns are computed only for rows that are new or
// have changed.

// LivePage is what one watch remembers between the runs of its screen. It keeps no root alive. The
// zero value remembers nothing. A LivePage belongs to one screen, and is not safe for concurrent
// use.
type LivePage struct {
	valid bool
	// draft identifies the root that the other fields describe.
	draft  uint64
	shared sharedInputs
	reads  model.Reads

	universe, matches subjectBits
	leaders           []uint32
	// reused is the buffer for the result of LiveScreen.
	reused []int32
}

// Journal tells which subjects recent writes have changed.
type Journal interface {
	// Changed calls each, possibly several times, with the subjects whose series in the given
	// tables differ between the roots of two drafts. It returns false if the journal does not know
	// these subjects.
	Changed(from, to uint64, slots []int, each func(numbers []uint32)) bool
}

// sharedInputs identifies the inputs that all rows of a screen depend on, apart from the subjects
// that the function of() reads. If any of these inputs changes, the screen runs in full.
type sharedInputs struct {
	epoch, catalog, subjects, hidden uint64
	day                              int64
}

func sharedInputsOf(rt *model.Root, day int64) sharedInputs {
	return sharedInputs{rt.Epoch(), rt.Catalog().Version(), rt.UniverseVersion(nil, 0), rt.HiddenVersion(), day}
}

// Bytes returns the memory that the page keeps.
func (l *LivePage) Bytes() int {
	if !l.valid {
		return 0
	}
	const readsBytes = 256
	return int(unsafe.Sizeof(*l)) + readsBytes + (cap(l.universe)+cap(l.matches))*int(unsafe.Sizeof(expr.Bits{})) +
		4*(cap(l.leaders)+cap(l.reused))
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
	// page records the blocks of the current run. It is nil if the run is not for a watch.
	page    *LivePage
	changed subjectBits
	// retest holds the changed members of the universe, and the leaders.
	retest subjectBits
	list   []uint32
	// reusable holds the unchanged subjects of the previous page.
	reusable subjectBits
}

// takeLeaders makes the candidates in page.onPage the new leaders. It then reduces page.onPage to
// the rows of the page that are new or have changed, and records the previous position of every
// other row in LivePage.reused.
func (l *liveWork) takeLeaders(page *screenPage) {
	live := l.page
	before := rank.Cut(page.cut, live.leaders)
	l.reusable = l.reusable.cleared(page.reader.Root)
	if len(before) > 0 {
		l.reusable.addAll(before)
		l.reusable.remove(l.changed)
	}
	l.list = l.list[:0]
	for _, at := range page.onPage {
		l.list = append(l.list, page.list[at].number)
	}
	rows := rank.Cut(page.cut, page.onPage)
	from := 0
	live.reused = live.reused[:0]
	page.onPage = rows[:0]
	for _, at := range rows {
		if number := page.list[at].number; l.reusable.has(number) {
			// Unchanged rows keep their order, so the search continues from the previous position.
			from += slices.Index(before[from:], number)
			live.reused = append(live.reused, int32(from))
		} else {
			live.reused = append(live.reused, -1)
			page.onPage = append(page.onPage, at)
		}
	}
	live.leaders = append(live.leaders[:0], l.list...)
}
