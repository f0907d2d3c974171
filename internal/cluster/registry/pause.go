package registry

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Bounds of the pauses between attempts.
const (
	firstPause = 100 * time.Millisecond
	mostPause  = 3 * time.Second
)

// pauses grow from attempt to attempt. The zero value starts with the shortest.
type pauses struct{ next time.Duration }

// wait sleeps for half to all of the next pause, so that not all nodes ask a returning etcd at
// once. It returns false if ctx has ended.
func (p *pauses) wait(ctx context.Context) bool {
	p.next = min(max(2*p.next, firstPause), mostPause)
	return pause.For(ctx, p.next/2+rand.N(p.next/2)) == nil
}
