package server

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

const (
	defaultScrubRate = 8 << 20
	// firstScrub is the longest time until the first round.
	firstScrub = 10 * time.Minute
	// scrubPause is how much time's worth of bytes is read at once.
	scrubPause = 50 * time.Millisecond
	// busyWait is the longest pause of a node that is busy before it reads on, so that a round ends
	// on a node that is always busy.
	busyWait = 5 * time.Second
)

// scrubber reads the files of a node against their checksums, slowly, one round after the other. It
// finds damage while other nodes or a backup still have what is lost. A member of a cluster has the
// damaged files replaced (replica/scrub.go and mend.go); a lone node can only name them.
type scrubber struct {
	n       *Node
	state   *state.State
	end     context.CancelFunc
	running sync.WaitGroup

	rounds  atomic.Uint64
	bytes   atomic.Uint64
	found   atomic.Uint64          // damaged files, those that were mended too
	damaged atomic.Pointer[string] // files that are not mended; nil = none
	owed    time.Duration          // for what was read since the last pause
}

// startScrubbing starts the scrubber, if there is to be one.
func (n *Node) startScrubbing(st *state.State) {
	if n.o.ScrubEvery == 0 {
		return
	}
	ctx, end := context.WithCancel(context.Background())
	n.scrubber = &scrubber{n: n, state: st, end: end}
	n.scrubber.running.Go(func() { n.scrubber.run(ctx) })
}

// stop ends the scrubber.
func (s *scrubber) stop() {
	if s != nil {
		s.end()
		s.running.Wait()
	}
}

func (s *scrubber) run(ctx context.Context) {
	wait := min(s.n.o.ScrubEvery, firstScrub)
	for pause.For(ctx, wait) == nil {
		wait = s.n.o.ScrubEvery
		err := s.round(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			s.n.o.Logger.Info("some files could not be checked; the next round checks them", "error", err)
		default:
			s.rounds.Add(1)
		}
		if s.damaged.Load() != nil && s.n.member.awaitRepaired(ctx) {
			wait = 0 // whether all is whole now
		}
	}
}

// round reads all files once.
func (s *scrubber) round(ctx context.Context) error {
	pace := func(bytes int) error { return s.pace(ctx, bytes) }
	inLog, err := s.n.member.scrubLog(pace)
	if s.found.Add(uint64(inLog)); err != nil {
		return err
	}
	damaged, err := s.state.Scrub(pace)
	if len(damaged) > 0 {
		s.report(damaged)
	} else if err == nil && s.damaged.Swap(nil) != nil {
		s.n.o.Logger.Info("all files of the store are intact again", "dir", s.n.o.Dir)
	}
	if errors.Is(err, store.ErrClosed) {
		return nil // its data were replaced meanwhile, and checked then
	}
	return err
}

// report names the damaged files, and has the other nodes replace them.
func (s *scrubber) report(damaged []*store.Damage) {
	var names []string
	for _, d := range damaged {
		names = append(names, fmt.Sprintf("%s: %s", d.File, d.Reason))
	}
	text := strings.Join(names, "; ")
	known := s.damaged.Swap(&text) != nil
	line := s.n.member.repair(text)
	if known {
		return
	}
	s.found.Add(uint64(len(damaged)))
	s.n.o.Logger.Error(line, "damage", text)
}

// pace waits before that many bytes are read: for as long as the rate says, and while the node is
// busy.
func (s *scrubber) pace(ctx context.Context, bytes int) error {
	s.bytes.Add(uint64(bytes))
	s.owed += time.Duration(float64(bytes) / float64(s.n.o.ScrubRate) * float64(time.Second))
	if s.owed < scrubPause {
		return ctx.Err()
	}
	wait := s.owed
	s.owed = 0
	for began := time.Now(); ; wait = scrubPause {
		if err := pause.For(ctx, wait); err != nil || !s.n.busy() || time.Since(began) > busyWait {
			return err
		}
	}
}

// busy reports whether requests wait for this node, or its disk is slow.
func (n *Node) busy() bool {
	return n.workers.Warm.Waiting() > 0 || n.workers.Cold.Waiting() > 0 || n.log.Stats().Queued > 0 || n.disk.State().Slow
}

// appendStats appends what was found.
func (s *scrubber) appendStats(list protocol.StatList) protocol.StatList {
	if s == nil {
		return list
	}
	damaged := 0
	if text := s.damaged.Load(); text != nil {
		damaged, list = 1, append(list, protocol.Stat{Name: "damage", Text: *text})
	}
	return append(list,
		stat("scrub_rounds", s.rounds.Load()),
		stat("scrub_bytes", s.bytes.Load()),
		stat("scrub_found", s.found.Load()),
		stat("damaged", damaged),
	)
}
