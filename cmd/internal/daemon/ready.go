package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/term/child"
)

const (
	// DrainWait bounds how long a program that is told to end waits for its clients' requests.
	DrainWait = 15 * time.Second
	// nativeDrainWait is the end of DrainWait that is kept for native clients. The HTTP ports drain
	// first, since their requests may need the native event loops.
	nativeDrainWait = 5 * time.Second
)

// ErrListenerEnded is returned by a program whose native listener stopped by itself.
var ErrListenerEnded = errors.New("the native listener failed; see the log for the cause")

// PrintReady prints the line by which a parent process learns that the program answers.
func PrintReady(w io.Writer, pairs ...string) {
	fmt.Fprintln(w, child.ReadyPrefix, strings.Join(pairs, " "))
}

// PrintWaiting prints the addresses of a program that listens, but cannot serve yet.
func PrintWaiting(w io.Writer, pairs ...string) {
	fmt.Fprintln(w, child.WaitingPrefix, strings.Join(pairs, " "))
}

// UntilInputEnds returns a context that ends when in does. A parent process holds the other end of
// it.
func UntilInputEnds(ctx context.Context, in io.Reader) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		_, _ = io.Copy(io.Discard, in)
		cancel()
	}()
	return ctx, cancel
}
