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
	// rareLosses is the number of bad rows that count for each indicator even beyond maxBadRows, so
	// that many bad prices do not hide a bad split ratio.
	rareLosses = 100
)

// badRows are the rows of the source that are skipped, or that lose their bad cells.
type badRows struct {
	reasons map[uint64]string // by the hash of the row's identity
	full    map[string]bool   // the subjects that have rows beyond their limit
	doubts  doubts            // A subject may stay here after its rows were corrected, until its next change.
	unknown int               // how many an earlier feeder had, until a comparison finds them
	list    string            // of the first ones; "" = not computed

	lost   map[uint64][]string // the indicators whose values each row of reasons loses
	losers map[string]int      // how often each indicator occurs in lost
}

func (b *badRows) count() int { return max(len(b.reasons), b.unknown) }

// loses reports whether a bad row loses a value of an indicator.
func (b *badRows) loses(indicator string) bool { return b.losers[indicator] > 0 }

// add notes a bad row, and the indicators whose values it loses. Several rows may share a hash.
func (b *badRows) add(row uint64, bad *dataset.RowError, lost ...string) {
	if !bad.Skip {
		lost = slices.Compact(slices.Sorted(slices.Values(slices.Concat(b.lost[row], lost))))
		b.set(row, strings.TrimPrefix(bad.Error(), fmt.Sprintf("%s:%d: ", bad.File, bad.Line)), lost...)
	}
}

// set stores why a row is bad, and the indicators whose values it loses; "" = it is not bad.
func (b *badRows) set(row uint64, reason string, lost ...string) {
	if b.reasons[row] == reason && slices.Equal(b.lost[row], lost) {
		return
	}
	if b.reasons == nil {
		b.reasons, b.lost, b.losers = map[uint64]string{}, map[uint64][]string{}, map[string]int{}
	}
	for _, indicator := range b.lost[row] {
		b.losers[indicator]--
	}
	delete(b.reasons, row)
	delete(b.lost, row)
	b.list = ""
	isRare := func(indicator string) bool { return b.losers[indicator] < rareLosses }
	if reason == "" || len(b.reasons) >= maxBadRows && !slices.ContainsFunc(lost, isRare) {
		return
	}
	b.reasons[row], b.lost[row] = reason, lost
	for _, indicator := range lost {
		b.losers[indicator]++
	}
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
	bad.set(row, e.Error(), beyondLimit)
	if bad.full == nil {
		bad.full = map[string]bool{}
	}
	bad.full[strings.Clone(e.Report.Subject)] = true
	return row
}
