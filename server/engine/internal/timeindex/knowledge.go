package timeindex

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// knowledge numbers the histories that a query can see of a subject. Such a history is the
// subject's last visible entry, and those of its earlier entries that are known. So it is one of a
// few states of that entry, each of which holds for an interval of known_at:
//
//   - In the settled state, all earlier entries are known. Its number is that of the entry.
//   - An early state ends when a restatement or a late report becomes known. The numbers of these
//     states follow those of all entries.
type knowledge struct {
	settled    []int64 // by entry: when the settled state begins
	firstEarly []int32 // by entry: the index of its first early state in ends
	ends       []int64
}

const (
	knowledgeBytes = 8 + 4 // for each entry
	// maxEarlyStates covers a year of quarterly restatements. Without a limit, a history that was
	// declared from the newest report to the oldest would have a quadratic number of states.
	maxEarlyStates = 4
	// noState stands for a history that has no number.
	noState = -1
)

func newKnowledge(entries int) knowledge {
	k := knowledge{settled: make([]int64, entries), firstEarly: make([]int32, entries)}
	k.settled[0] = series.Earliest
	return k
}

// add adds the states of an entry. times are the ascending times at which the subject's earlier
// entries became known. It returns them with the time of this entry.
func (k *knowledge) add(e int32, known int64, times []int64) []int64 {
	if n := len(times); n == 0 || times[n-1] < known {
		k.settled[e] = known
		return append(times, known)
	}
	at, found := slices.BinarySearch(times, known)
	if !found {
		times = slices.Insert(times, at, known)
	}
	later := times[at+1:]
	k.settled[e], k.firstEarly[e] = times[len(times)-1], int32(len(k.ends))
	k.ends = append(k.ends, later[:min(len(later), maxEarlyStates)]...)
	return times
}

// count returns the number of states.
func (k *knowledge) count() int { return len(k.settled) + len(k.ends) }

// state returns the state of an entry at a time at which the entry is known.
func (k *knowledge) state(e int32, known int64) int32 {
	if k.settled[e] <= known {
		return e
	}
	first := k.firstEarly[e]
	for i := first; i < first+maxEarlyStates; i++ { // a shorter list ends with settled[e]
		if known < k.ends[i] {
			return int32(len(k.settled)) + i
		}
	}
	return noState
}
