package pipeline

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxLoggedRows is the number of bad rows that are logged one by one; then every thousandth is.
const maxLoggedRows = 20

func (f *Feed) logRejected(bad error) {
	if n := f.Record.Status.CountRejected(); f.MaxErrors != 0 && (n <= maxLoggedRows || n%1000 == 0) {
		f.Log.Warn("bad row", "error", bad, "count", n)
	}
}

// skip counts a bad row among changes, and fails if that exceeds MaxErrors.
func (f *Feed) skip(row uint64, bad error) error {
	if f.MaxErrors < 0 {
		return nil
	}
	f.skipped[row] = true
	if len(f.skipped) <= f.MaxErrors {
		return nil
	}
	clear(f.skipped) // the count starts again when an operator resumes the feed
	return f.badRowError(bad)
}

// Limits of the bad rows that a feed counts, and that its status names.
const (
	maxBadRows    = 10_000
	maxListedRows = 5
)

// badRows are the rows of the source that are being skipped.
type badRows struct {
	reasons map[uint64]string // by the hash of the row's identity
	full    map[string]bool   // the subjects that have rows beyond their limit
	unknown int               // how many an earlier feeder had, until a comparison finds them
	list    string            // of the first ones; "" = not computed
}

func (b *badRows) count() int { return max(len(b.reasons), b.unknown) }

func (b *badRows) add(row uint64, bad *dataset.RowError) {
	if !bad.Skip {
		b.set(row, strings.TrimPrefix(bad.Error(), fmt.Sprintf("%s:%d: ", bad.File, bad.Line)))
	}
}

// set stores why a row is bad; "" = it is not.
func (b *badRows) set(row uint64, reason string) {
	switch {
	case b.reasons[row] == reason:
		return
	case reason == "":
		delete(b.reasons, row)
	case b.reasons == nil:
		b.reasons = map[uint64]string{row: reason}
	case len(b.reasons) < maxBadRows:
		b.reasons[row] = reason
	}
	b.list = ""
}

// summary names the first bad rows; "" if there are none.
func (b *badRows) summary() string {
	if b.list == "" && len(b.reasons) > 0 {
		reasons := slices.Sorted(maps.Values(b.reasons))
		b.list = protocol.FeedText("skipping bad rows: " + strings.Join(reasons[:min(len(reasons), maxListedRows)], " | "))
	}
	return b.list
}

// MustFindBadRows reports whether the feed skips rows that only a comparison can find.
func (f *Feed) MustFindBadRows() bool { return f.bad.unknown > 0 || f.mustFindRepeats() }
