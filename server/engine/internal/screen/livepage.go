package screen

import (
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// A watch runs one screen again and again, while writes change few of its subjects. So it remembers
// which subjects were counted, and the first matches in their order: the leaders. An update runs
// the screen on the changed subjects and the leaders alone.
//
// Any other subject is unchanged, and was behind all leaders. It is therefore still behind the last
// unchanged leader, and the new order is exact up to that leader. If that is not the whole page,
// the screen runs in full. Either way, it computes columns only for rows that are new or have
// changed.

// LivePage is what one watch remembers between the runs of its screen. It keeps no root alive. The
// zero value remembers nothing. It is for one goroutine at a time, and for one screen.
type LivePage struct {
	valid  bool
	draft  uint64 // The fields describe the root of this draft.
	shared sharedInputs
	reads  model.Reads

	universe, matches subjectBits
	leaders           []uint32
	reused            []int32 // It is the memory of what LiveScreen returns.
}

// Journal says what writes have changed.
type Journal interface {
	// Changed calls each, perhaps repeatedly, with the subjects whose series in some tables differ
	// between the roots of two drafts. It reports false if it does not know them.
	Changed(from, to uint64, slots []int, each func(numbers []uint32)) bool
}

// sharedInputs is what all rows of a screen depend on, apart from the subjects that the
// function of() reads.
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
	// reserve is how many leaders follow the page, to take the places of rows that leave it.
	reserve int
	// A list pays if the universe is so many times as large. Chunks are cheaper to scan than lists.
	chunkFactor, listFactor int
}

var defaultLivePolicy = livePolicy{reserve: 12, chunkFactor: 16, listFactor: 2}

// prefersList reports whether evaluating a list of subjects costs less than evaluating a universe.
func (l livePolicy) prefersList(listed int, universe *memberSet) bool {
	if !universe.chunked {
		return listed*l.listFactor <= universe.count()
	}
	return listed*l.chunkFactor <= universe.count()
}

// liveWork is the working memory of a session for live pages.
type liveWork struct {
	page     *LivePage // It records the blocks of the current run, and is nil if the run is not live.
	changed  subjectBits
	retest   subjectBits // These are the changed members of the universe, and the leaders.
	list     []uint32
	reusable subjectBits // These are the unchanged subjects of the last page.
}

// takeLeaders makes the candidates in onPage the leaders. It leaves there only the rows of the page
// that are new or have changed.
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
			from += slices.Index(before[from:], number) // Unchanged rows keep their order.
			live.reused = append(live.reused, int32(from))
		} else {
			live.reused = append(live.reused, -1)
			page.onPage = append(page.onPage, at)
		}
	}
	live.leaders = append(live.leaders[:0], l.list...)
}
