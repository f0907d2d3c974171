package write

import (
	"slices"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/base/subjectlimit"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// Only the owner knows whether a subject of a split table has room for more reports, so the limit
// is checked before the log, and concurrent writes may exceed it by their size.

// Headroom bounds the length of the series of each shard, so that most puts need not ask it. Every
// node sees every write: no series is longer than its shard's longest one was, plus all reports
// that were written since. It is safe for concurrent use.
type Headroom struct {
	mu      sync.Mutex
	longest int64         // of this shard
	growth  int64         // of all published writes
	base    map[int]int64 // by shard: its longest series, less the growth before it was asked
}

// Longest returns the number of reports that no series of this shard exceeds.
func (h *Headroom) Longest() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.longest
}

// Growth returns the argument for Learn. It must be called before the root is loaded at whose index
// the shard is asked.
func (h *Headroom) Growth() int64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.growth
}

// Learn notes the Longest of a shard.
func (h *Headroom) Learn(shard int, longest, growth int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.base == nil {
		h.base = map[int]int64{}
	}
	h.base[shard] = longest - growth
}

// setLongest precedes the publication of a root, and grow follows it.
func (h *Headroom) setLongest(reports int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.longest = int64(reports)
}

func (h *Headroom) grow(reports int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.growth += int64(reports)
}

// doubtful returns the shards in which a series may have no room for some reports.
func (h *Headroom) doubtful(shards, reports int) (list []int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for shard := range shards {
		if base, ok := h.base[shard]; !ok || base+h.growth+int64(reports) > protocol.MaxSubjectRows {
			list = append(list, shard)
		}
	}
	return list
}

// Crowded returns the shards that must be asked whether they have room for the reports of a write,
// and how many of them each of their existing subjects gets.
func (h *Headroom) Crowded(rt *model.Root, w *protocol.Write) (shards []int, incoming map[string]int) {
	p := PutOf(w)
	if p == nil {
		return nil, nil
	}
	if _, partial := partialTable(rt, p.Table); !partial {
		return nil, nil
	}
	doubtful := h.doubtful(rt.Share().Shards, len(p.Reports))
	if len(doubtful) == 0 {
		return nil, nil
	}
	incoming = map[string]int{}
	for rest := p.Reports; len(rest) > 0; {
		key, run := rest[0].Subject, ofSameSubject(rest)
		if n, ok := rt.Find(key); ok && slices.Contains(doubtful, rt.ShardOf(n)) {
			if incoming[key] += run; !slices.Contains(shards, rt.ShardOf(n)) {
				shards = append(shards, rt.ShardOf(n))
			}
		}
		rest = rest[run:]
	}
	slices.Sort(shards)
	return shards, incoming
}

// CheckRoom rejects more reports for a subject of a table if it could exceed the limit.
func CheckRoom(rt *model.Root, slot int, key string, incoming int) error {
	n, ok := rt.Find(key)
	if !ok {
		return nil
	}
	return checkRows(key, int(rt.Table(slot).Summary(n).Reports)+incoming)
}

func checkRows(key string, rows int) error {
	if rows > protocol.MaxSubjectRows {
		return subjectFull(subjectlimit.Reports(key, rows), "subject %q would have %d rows, at most %d are allowed", key, rows, protocol.MaxSubjectRows)
	}
	return nil
}
