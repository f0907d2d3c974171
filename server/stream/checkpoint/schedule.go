package checkpoint

import (
	"context"
	random "math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	// maxPoll bounds the mean time between two listings of the bucket.
	maxPoll = time.Minute
	// Under pressure, that time doubles from minHurry to maxHurry while the stream is not trimmed.
	minHurry, maxHurry = 100 * time.Millisecond, 5 * time.Second
	// savesPerStream is the number of checkpoints in which the log grows by the stream's limit. The
	// stream then stays about half empty, which leaves room for the writes during an upload.
	savesPerStream = 4
	// minGrace is the least time that the node which saved last has to begin the next checkpoint.
	minGrace = 2 * time.Second
)

// pressure says how urgently the stream needs a checkpoint of this shard.
type pressure int

const (
	calm pressure = iota
	filling
	full
)

func (k *Keeper) logStatus() stream.Status {
	if k.host == nil {
		return stream.Status{}
	}
	return k.host.Status()
}

func (s *saver) pressure(log stream.Status) pressure {
	if log.Space.Full != nil {
		return full
	}
	if log.Space.Limit == 0 || log.Last < log.First {
		return calm
	}
	// The count misses what preceded this process, and the estimate assumes records of equal size.
	records := log.Last - log.First + 1
	estimate := float64(log.Space.Bytes) * float64(min(log.Applied-min(s.newest, log.Applied), records)) / float64(records)
	grown := max(int64(estimate), log.AppliedBytes-s.newestBytes)
	// A stream can also fill between its two newest checkpoints, which only a third one frees.
	crowded := log.Space.Bytes > log.Space.Limit/2 && s.spare <= log.First && log.Applied > s.newest
	if grown >= log.Space.Limit/savesPerStream || crowded {
		return filling
	}
	return calm
}

func (k *Keeper) poll() time.Duration { return min(k.o.Every/4, maxPoll) + 1 }

// rest waits for the next cycle. before and felt are from the beginning of the previous one.
func (s *saver) rest(ctx context.Context, before stream.Status, felt pressure) error {
	s.hurry = min(max(2*s.hurry, minHurry), maxHurry)
	began, limit := time.Now(), s.poll()/2+random.N(s.poll()) // the jitter lets one node of a shard go first
	for time.Since(began) < limit {
		if err := pause.For(ctx, min(limit-time.Since(began), minHurry/2+random.N(minHurry))); err != nil {
			return err
		}
		log := s.logStatus()
		now := s.pressure(log)
		if now != felt || log.First != before.First {
			s.hurry = 0
		}
		if now != calm && time.Since(began) >= s.hurry {
			break
		}
	}
	return ctx.Err()
}

// due reports whether this node should save a checkpoint now.
func (s *saver) due(own entries, p pressure) bool {
	if s.state.Applied() <= s.newest || p == calm && time.Since(s.since) < s.o.Every && !own.damagedAfter(s.newest) {
		s.wanted = time.Time{}
		return false
	}
	if s.wanted.IsZero() {
		s.wanted = time.Now()
	}
	patience, grace := s.o.Every, max(3*s.poll(), minGrace)
	if p != calm {
		patience, grace = min(patience, maxTerm), minGrace
	}
	// Waiting for an upload that progresses saves two nodes from doing the same work.
	if s.othersHold(uploadSuffix) || s.unfinished > 0 && time.Since(s.progressed) < patience {
		return false
	}
	// Replicas have different files, so only the node that saved last has little to upload.
	_, node := s.state.Identity()
	for _, e := range own {
		if m := s.manifests[e.index]; m != nil {
			return m.Format != sharedFormat || m.Node == node || time.Since(s.wanted) >= grace
		}
	}
	return true
}
