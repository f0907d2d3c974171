package survey

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// Total completes w.Removed with the counts of the other shards, after the log entry of an index
// has applied the write here. Its errors have CodeUnknownOutcome.
func (s *Surveyor) Total(ctx context.Context, index uint64, w *protocol.Write) error {
	own, shards := s.host.Root().Shard()
	if shards == 1 || w.Remove == nil && w.Rename == nil || w.Removed.Repeated {
		return nil
	}
	var found write.Survey
	err := found.Decode([]byte(w.Survey))
	total, ok := s.host.Writer.Counted(index, found.ID)
	if err != nil || !ok {
		return protocol.Errorf(protocol.CodeUnknownOutcome, "the write was applied at index %d, but shard %d no longer has its counts", index, own)
	}
	if !total.Summed {
		return nil
	}
	q := newQuestion(askCounts)
	q.Uint64(index)
	q.Uint64(found.ID)
	if err := s.addCounts(ctx, index, q, w, &total); err != nil {
		uncounted := protocol.Errorf(protocol.CodeUnknownOutcome, "the write was applied at index %d, but a shard did not report its counts: %v", index, err)
		uncounted.Detail = protocol.ShardUnavailable
		return uncounted
	}
	total.Index = w.Removed.Index
	w.Removed = total.Removed
	return nil
}

// AddPreviews adds to this node's preview of a write what the write would remove on the other
// shards. Each of them counts at the index of the preview, or later.
func (s *Surveyor) AddPreviews(ctx context.Context, w *protocol.Write, total *write.Counts) error {
	q := newQuestion(askPreview)
	q.Bytes(encodeWrite(w))
	return s.addCounts(ctx, total.Index, q, w, total)
}

// addCounts adds the counts with which the other shards answer a question.
func (s *Surveyor) addCounts(ctx context.Context, index uint64, q partial.Writer, w *protocol.Write, total *write.Counts) error {
	return s.gather(ctx, index, s.otherShards(), q, func(_ int, r *partial.Reader) {
		var theirs protocol.Removed
		r.Message(&theirs)
		total.Add(w, &theirs)
	})
}

// AllImports lists the imports with the counts of all shards. It omits an import that a shard has
// forgotten because that shard is ahead in the log.
func (s *Surveyor) AllImports(ctx context.Context) (*protocol.ImportList, error) {
	l := s.host.Imports()
	if _, shards := s.host.Root().Shard(); shards == 1 || len(l.Imports) == 0 {
		return l, nil
	}
	err := s.gather(ctx, l.Applied, s.otherShards(), newQuestion(askImports), func(_ int, r *partial.Reader) {
		var theirs protocol.ImportList
		r.Message(&theirs)
		var kept []protocol.Import
		for _, m := range l.Imports {
			i := slices.IndexFunc(theirs.Imports, func(o protocol.Import) bool { return o.ID == m.ID && o.Index == m.Index })
			if i >= 0 {
				write.AddImport(&m, &theirs.Imports[i])
				kept = append(kept, m)
			}
		}
		l.Imports = kept
	})
	if err != nil {
		return nil, fmt.Errorf("count the reports of imports: %w", err)
	}
	return l, nil
}
