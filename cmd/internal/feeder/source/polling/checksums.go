package polling

import (
	"context"
	"errors"
	"slices"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/pipeline"
)

// maxPlainPolls bounds the polls between two attempts at checksums that the source fails.
const maxPlainPolls = 64

// checksumState is what a poller without a watermark knows from its earlier polls.
type checksumState struct {
	known   *pipeline.Checksums // nil = the next poll compares all rows
	plain   int                 // the polls that are left before checksums are tried again
	backoff int                 // plain after the next failure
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
