package pipeline

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxLoggedRows is the number of bad rows that are logged one by one; then every thousandth is.
const maxLoggedRows = 20

// Rejects logs and counts the bad rows of a feed, and enforces MaxErrors among changes.
type Rejects struct {
	limit  int // MaxErrors
	log    *slog.Logger
	record *record.Record
	holds  *Holds
	hash   *Hasher
	// skipped has the hashes of the bad rows among changes, at most limit + 1. Polls and new
	// sessions read rows again, and each must count once.
	skipped map[uint64]bool
}

// Log counts a bad row in the metrics, and logs it unless there are many.
func (r *Rejects) Log(bad error) {
	if n := r.record.Status.CountRejected(); r.limit != 0 && (n <= maxLoggedRows || n%1000 == 0) {
		r.log.Warn("bad row", "error", bad, "count", n)
	}
}

// skip counts a bad row among changes, and fails if that exceeds MaxErrors.
func (r *Rejects) skip(row uint64, bad error) error {
	if r.limit < 0 {
		return nil
	}
	r.skipped[row] = true
	if len(r.skipped) <= r.limit {
		return nil
	}
	clear(r.skipped) // the count starts again when an operator resumes the feed
	return r.holds.badRowError(bad)
}

// Limits of the bad rows that a feed counts, and that its status names.
const (
	maxBadRows    = 10_000
	MaxListedRows = 5
)

// badRows are the rows of the source that are skipped, or that lose their bad cells.
type badRows struct {
	reasons map[uint64]string      // by the hash of the row's identity
	full    map[string]*excessRows // the subjects that have rows beyond their limit
	doubts  doubts                 // A subject may stay here after its rows were corrected, until its next change.
	unknown int                    // how many an earlier feeder had, until a comparison finds them
	list    string                 // of the first ones; "" = not computed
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
		b.list = protocol.FeedText("skipping bad rows or cells: " + strings.Join(reasons[:min(len(reasons), MaxListedRows)], " | "))
	}
	return b.list
}

// MustFindBadRows reports whether the feed skips rows that only a comparison can find.
func (f *Feed) MustFindBadRows() bool { return f.bad.unknown > 0 || f.mustFindRepeats() }

// noteExcess adds a row to some bad rows, and returns its hash.
func (r *Rejects) noteExcess(bad *badRows, e importer.Excess) uint64 {
	r.Log(e)
	row := r.hash.report((&Change{report: e.Report}).identity())
	bad.set(row, e.Error())
	if bad.full == nil {
		bad.full = map[string]*excessRows{}
	}
	skipped := bad.full[e.Report.Subject]
	if skipped == nil {
		skipped = &excessRows{until: protocol.MinTime, newest: protocol.MinTime}
		bad.full[strings.Clone(e.Report.Subject)] = skipped
	}
	skipped.until = max(skipped.until, e.Report.ReportDate)
	return row
}
