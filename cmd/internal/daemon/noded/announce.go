package noded

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon"
	"github.com/kamaitachi/kamaitachi/httpcompat"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// readyEvery is the pause between two checks of a node that is not ready.
const readyEvery = 20 * time.Millisecond

// announce prints that the node is ready, as soon as /readyz would succeed. Until then, it prints
// only where the node listens. The returned function ends the wait.
func (r *running) announce(ctx context.Context, program *daemon.Running, out io.Writer, dir string) (stop func()) {
	sayReady := func() {
		program.Logger.Info("the node is serving", "at", r.Addrs, "data", dir, "applied", r.node.Applied())
		daemon.PrintReady(out, r.Addrs...)
		if program.Ready != nil {
			program.Ready(&r.Fronts)
		}
	}
	cause := httpcompat.Failure(r.backend.Ready(ctx))
	if cause == nil {
		sayReady()
		return func() {}
	}
	program.Logger.Info("the node is listening, but cannot serve yet", "at", r.Addrs, "data", dir, "cause", cause)
	daemon.PrintWaiting(out, r.Addrs...)
	ctx, cancel := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	waiting.Go(func() {
		for pause.For(ctx, readyEvery) == nil {
			if httpcompat.Failure(r.backend.Ready(ctx)) == nil {
				sayReady()
				return
			}
		}
	})
	return func() {
		cancel()
		waiting.Wait()
	}
}
