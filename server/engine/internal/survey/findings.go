package survey

import (
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/lateness"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// OtherFindings returns, for each other shard, which data has arrived there for each calendar. The
// time now is in UTC seconds.
func (s *Surveyor) OtherFindings(ctx context.Context, now int64) ([][]lateness.Finding, error) {
	q := newQuestion(askFindings)
	q.Int64(now)
	shards := s.otherShards()
	findings := make([][]lateness.Finding, len(shards))
	err := s.gather(ctx, s.host.Root().Applied(), shards, q, func(i int, r *partial.Reader) {
		for range r.Len() {
			found := lateness.Finding{Table: r.String(), Calendar: r.String(), Changed: r.Int64(), Reported: r.Int64()}
			findings[i] = append(findings[i], found)
		}
	})
	return findings, err
}

func (s *Surveyor) answerFindings(r *partial.Reader, answer *partial.Writer) error {
	now := r.Int64()
	if err := r.Close(); err != nil {
		return err
	}
	if now < protocol.MinTime || now > protocol.MaxTime {
		return protocol.Errorf(protocol.CodeBadRequest, "the time %d is out of range", now)
	}
	found, err := s.host.Calendars.Findings(now)
	if err != nil {
		return fmt.Errorf("%w: %w", exchange.ErrDeclined, err)
	}
	answer.Int(len(found))
	for _, f := range found {
		answer.String(f.Table)
		answer.String(f.Calendar)
		answer.Int64(f.Changed)
		answer.Int64(f.Reported)
	}
	return nil
}
