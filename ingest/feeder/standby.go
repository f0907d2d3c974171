package feeder

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// awaitTurn reads the records of the feeds until no other feeder holds one.
func (g *group) awaitTurn(ctx context.Context) error {
	for at, waits := 0, false; at < len(g.feeds); {
		f := g.feeds[at]
		stored, err := f.Record.Load(ctx)
		if err != nil {
			return f.Named(err)
		}
		if stored.State.Released && stored.Failing {
			g.standbys++ // its feeder may have lost the source, which then still holds the slot
		}
		at++
		held := f.Record.HeldByOther(stored)
		if f.Poll > 0 && (held || at == len(g.feeds)) {
			if held, err = g.mustWait(ctx, held); err != nil {
				return err
			}
		}
		if !held {
			continue
		}
		if !waits {
			g.log.Info("standing by: another feeder is running")
			g.standBy(ctx)
			g.standbys++
		}
		at, waits = 0, true
		if err := pause.For(ctx, min(f.Heartbeat, time.Second)); err != nil {
			return err
		}
	}
	return nil
}

// standBy gives up the feeds that the group still owns. Otherwise two feeders that own some feeds
// each would wait until each other's leases expire.
func (g *group) standBy(ctx context.Context) {
	g.release(ctx)
	g.stepDown()
}

// stepDown forgets what the feeders knew as owners.
func (g *group) stepDown() {
	for _, f := range g.feeds {
		f.Health.Block(nil)
		f.Record.StepDown()
	}
}

// release lets a standby take over at once.
func (g *group) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, f := range g.feeds {
		f.Record.Release(ctx)
	}
}
