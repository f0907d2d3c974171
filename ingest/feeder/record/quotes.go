package record

import (
	"context"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The lag and the error of a feed are those of its bars and its quotes together. While only the
// bars are behind, or have stopped for a column, each write says so, and nodes count the table as
// current. The claim is part of the status and not of the cursor, so it ends with the first write
// that does not repeat it, whoever sends that write.

// A node accepts a lag of three heartbeats and lagSlack, including the age of the last write. So a
// write vouches for quotes that are at most two heartbeats and lagSlack late, and is needed well
// before the bars are that late.
const lagSlack = 5 * time.Second

// ConfirmQuotes notes that a poll has proved the quotes to be current until a time.
func (s *Status) ConfirmQuotes(due time.Time) { s.quotesDue.Store(&due) }

// vouchForQuotes returns the error of a write that vouches for the quotes. It returns "" if the
// write cannot do that, or need not. failed may be nil.
func (r *Record) vouchForQuotes(lag time.Duration, failed *failure) string {
	quoteLag := lag
	if due := r.Status.quotesDue.Load(); due != nil {
		quoteLag = min(lag, time.Since(*due))
	}
	switch known := r.Known(); {
	case known.QuoteTime == "" || known.Compared == 0 || known.Hold != "" || quoteLag > 2*r.o.Heartbeat+lagSlack:
		return ""
	case failed != nil && failed.sparesQuotes:
		return protocol.FeedText(feedstate.BarsHaveStopped + failed.text)
	case failed != nil || lag <= r.o.Heartbeat+lagSlack:
		return ""
	}
	if reason := r.Status.explanation.Load(); reason != nil && *reason != "" {
		return protocol.FeedText(feedstate.BarsAreBehind + "; " + *reason)
	}
	return feedstate.BarsAreBehind
}

// ReportQuotes stores the status if it has come to vouch for the quotes, so that readers need not
// wait for the next heartbeat. It is safe for concurrent use.
func (w *Writer) ReportQuotes(ctx context.Context) error {
	if w.vouched.Load() || !feedstate.VouchesForQuotes(w.record.report().Error) {
		return nil
	}
	return w.write(ctx, &protocol.FeedWrite{})
}
