package cli

import (
	"context"
	"sync"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// delay remembers the first response of a command whose data was delayed. A result may take many
// requests, and is delayed if any response was.
type delay struct {
	mu    sync.Mutex
	first protocol.Staleness
}

type delayKey struct{}

// watchDelay returns a context whose requests report their delays, if their client has noteDelay.
func watchDelay(ctx context.Context) (context.Context, *delay) {
	d := new(delay)
	return context.WithValue(ctx, delayKey{}, d), d
}

// noteDelay is client.Options.OnRequest of the commands that read.
func noteDelay(ctx context.Context, s client.RequestStats) {
	d, watched := ctx.Value(delayKey{}).(*delay)
	if !watched || !s.Stale.IsStale() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.first.IsStale() {
		d.first = s.Stale
	}
}

// addTo returns the notices of a result with a notice of the delay, unless they have one.
func (d *delay) addTo(notices []protocol.Notice) []protocol.Notice {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.first.IsStale() {
		return notices
	}
	return addNotices(notices, []protocol.Notice{{Code: d.first.Code, Message: d.first.Message}})
}
