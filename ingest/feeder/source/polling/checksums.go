package polling

import (
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/pipeline"
)

// maxPlainPolls bounds the polls between two attempts at checksums that the source fails.
const maxPlainPolls = 64

// checksumState is what a poller without a watermark knows from its earlier polls.
type checksumState struct {
	known   *pipeline.Checksums // nil = the next poll compares all rows
	plain   int                 // the polls that are left before checksums are tried again
	backoff int                 // plain after the next failure
}

// keptChecksums are those of an attempt that new columns have ended between two polls.
type keptChecksums struct {
	known   *pipeline.Checksums
	session int64 // of the feed's record
}

func (k *keptChecksums) keep(p *poller, end error) {
	if errors.Is(end, errColumns) {
		*k = keptChecksums{p.checksums.known, p.feed.Record.Session()}
	}
}

// take returns the checksums once; nil if another feeder may have had the feed since.
func (k *keptChecksums) take(f *pipeline.Feed) *pipeline.Checksums {
	kept := *k
	if *k = (keptChecksums{}); f.Record.Session() > kept.session+1 {
		return nil
	}
	return kept.known
}

// pollUnmarked polls a source without a watermark: by checksums, or else by comparing all rows. why
// is as for compare.
func (p *poller) pollUnmarked(ctx context.Context, why string) error {
	s := &p.checksums
	if s.plain > 0 {
		s.plain--
		return p.compare(ctx, why)
	}
	failure := p.pollChecksums(ctx, why)
	if !errors.Is(failure, pipeline.ErrNoChecksums) || ctx.Err() != nil {
		return failure
	}
	*s = checksumState{plain: s.backoff, backoff: min(2*s.backoff+1, maxPlainPolls)}
	if err := p.compare(ctx, why); err != nil {
		return err
	}
	p.feed.Log.Warn("comparing all rows; if this repeats, a watermark makes polls cheaper", "reason", failure, "polls", s.plain+1)
	return nil
}

func (p *poller) pollChecksums(ctx context.Context, why string) error {
	plan, err := p.pace.describe(ctx)
	if err != nil {
		return err
	}
	if !slices.Equal(plan.Fields, p.plan.Fields) {
		return errColumns
	}
	s := &p.checksums
	if s.known == nil || p.sinceComparison() >= p.feed.Compare || p.feed.Compare <= p.feed.Poll {
		s.known = p.session.NewChecksums(p.finish)
		return s.known.Copy(ctx, plan, why)
	}
	if err = s.known.Poll(ctx, plan); err == nil {
		s.backoff = 0
	}
	return err
}
