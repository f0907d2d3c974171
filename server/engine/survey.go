package engine

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// On a shard, a write takes these steps: Check; Admit; Localize; Survey, if NeedsSurvey; the log
// and Apply; Total. With a full copy the methods of this file involve no other node.

// ErrStaleSurvey is the outcome of a write that changed nothing because its survey is missing or
// out of date. The caller should survey it again and retry.
var ErrStaleSurvey = write.ErrStaleSurvey

// newSurveyID is a variable so that tests can record messages.
var newSurveyID = rand.Uint64

// shard returns this engine's shard and the number of shards.
func (e *Engine) shard() (own, shards int) {
	if s := e.root.Load().Share(); s != nil {
		return s.Shard, s.Shards
	}
	return 0, 1
}

// NeedsSurvey reports whether Survey must precede the append of a write.
func (e *Engine) NeedsSurvey(w *protocol.Write) bool {
	rt := &e.root.Load().Root
	if rt.Share() == nil {
		return false
	}
	if w.Remove != nil || w.Rename != nil || write.DependsOnShards(rt, w) {
		return true
	}
	crowded, _ := e.writer.Headroom.Crowded(rt, w)
	return len(crowded) > 0
}

// Survey sets w.Survey to what the write needs to know of other shards' reports, or returns why
// they reject it. Like Check, it returns *protocol.Repeated if the write was applied before.
func (e *Engine) Survey(ctx context.Context, w *protocol.Write) error {
	growth := e.writer.Headroom.Growth()
	rt := &e.root.Load().Root
	if rt.Share() == nil {
		return nil
	}
	if err := e.surveyRoom(ctx, rt, w, growth); err != nil {
		return e.unlessRepeated(w, err)
	}
	if err := e.surveyOrder(ctx, w); err != nil {
		return e.unlessRepeated(w, err)
	}
	s := write.Survey{ID: newSurveyID(), Index: rt.Applied(), Zones: write.ZonesOf(w)}
	if write.DependsOnShards(rt, w) {
		if err := e.surveyReports(ctx, rt, w, &s); err != nil {
			return e.unlessRepeated(w, err)
		}
	}
	w.Survey = string(s.Encode())
	return nil
}

// surveyRoom asks the owners whether the subjects of a put have room for its reports.
func (e *Engine) surveyRoom(ctx context.Context, rt *model.Root, w *protocol.Write, growth int64) error {
	shards, incoming := e.writer.Headroom.Crowded(rt, w)
	if len(shards) == 0 {
		return nil
	}
	q := newQuestion(askRoom)
	q.String(write.PutOf(w).Table)
	q.Int(len(incoming))
	for _, key := range slices.Sorted(maps.Keys(incoming)) {
		q.String(key)
		q.Int(incoming[key])
	}
	return e.gather(ctx, rt.Applied(), shards, q, func(i int, r *partial.Reader) {
		e.writer.Headroom.Learn(shards[i], r.Int64(), growth)
	})
}

// surveyOrder rejects the undo or delete of an import if, on any shard, a newer import has to be
// undone first. A shard also rejects the delete of an import that has reused a key.
func (e *Engine) surveyOrder(ctx context.Context, w *protocol.Write) error {
	if !write.NeedsOrder(w) {
		return nil
	}
	q := newQuestion(askOverwriters)
	q.Bytes(encodeWrite(&protocol.Write{Remove: w.Remove}))
	var overwriters []protocol.ImportID
	err := e.gather(ctx, e.Applied(), nil, q, func(_ int, r *partial.Reader) {
		for range r.Count(protocol.MaxKeptImports + 1) {
			id, err := protocol.ParseImportID(r.String())
			if err != nil {
				r.Fail()
			}
			overwriters = append(overwriters, id)
		}
	})
	if err != nil || len(overwriters) == 0 {
		return err
	}
	l, err := e.AllImports(ctx)
	if err != nil {
		return err
	}
	return write.CheckOrder(w.Remove, l.Imports, overwriters)
}

// surveyReports adds what the shards find in their reports to s.
func (e *Engine) surveyReports(ctx context.Context, rt *model.Root, w *protocol.Write, s *write.Survey) error {
	var shards []int // all
	switch {
	case w.Rename != nil:
		shards = []int{rt.Share().Owner(rt.HashSlot(w.Rename.From))}
	case w.Remove != nil && w.Remove.Undo:
		l, err := e.AllImports(ctx)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(l.Imports, func(m protocol.Import) bool { return m.ID == w.Remove.Import }); i >= 0 {
			if err := write.CheckUndo(&l.Imports[i]); err != nil {
				return err
			}
		}
	}
	inspect := func(oldest bool) error {
		q := newQuestion(askInspect)
		q.Bool(oldest)
		q.Bytes(encodeWrite(write.Outline(w)))
		s.Dates = nil
		return e.gather(ctx, s.Index, shards, q, func(_ int, r *partial.Reader) {
			var part write.Survey
			if part.Decode(r.Bytes()) != nil {
				r.Fail()
			}
			s.Add(&part)
		})
	}
	if err := inspect(write.SetsRetention(w)); err != nil || w.Put == nil || !write.MayLeap(rt, w.Put, s) {
		return err
	}
	return inspect(true)
}

// Total completes w.Removed with the counts of the other shards, after the log entry of an index
// has applied the write here. Its errors have CodeUnknownOutcome.
func (e *Engine) Total(ctx context.Context, index uint64, w *protocol.Write) error {
	own, shards := e.shard()
	if shards == 1 || w.Remove == nil && w.Rename == nil || w.Removed.Repeated {
		return nil
	}
	var s write.Survey
	err := s.Decode([]byte(w.Survey))
	total, ok := e.writer.Counted(index, s.ID)
	if err != nil || !ok {
		return protocol.Errorf(protocol.CodeUnknownOutcome, "the write was applied at index %d, but shard %d no longer has its counts", index, own)
	}
	if !total.Summed {
		return nil
	}
	q := newQuestion(askCounts)
	q.Uint64(index)
	q.Uint64(s.ID)
	if err := e.addCounts(ctx, index, q, w, &total); err != nil {
		uncounted := protocol.Errorf(protocol.CodeUnknownOutcome, "the write was applied at index %d, but a shard did not report its counts: %v", index, err)
		uncounted.Detail = protocol.ShardUnavailable
		return uncounted
	}
	total.Index = w.Removed.Index
	w.Removed = total.Removed
	return nil
}

// PreviewAll is Preview with a context for the calls to other shards. Each of them counts what it
// has at the index of the result, or later.
func (e *Engine) PreviewAll(ctx context.Context, w *protocol.Write) (protocol.Removed, error) {
	w, err := write.Localize(e.root.Load().Catalog(), w)
	if err != nil {
		return protocol.Removed{}, err
	}
	if rt := &e.root.Load().Root; write.Summed(rt, w) {
		w = &protocol.Write{Remove: w.Remove, Rename: w.Rename, Level: w.Level}
		if err := write.Check(rt, w); err != nil {
			return protocol.Removed{}, err
		}
		if err := e.Survey(ctx, w); err != nil {
			return protocol.Removed{}, err
		}
	}
	total, err := e.previewShare(w)
	if err == nil && total.Summed {
		q := newQuestion(askPreview)
		q.Bytes(encodeWrite(w))
		err = e.addCounts(ctx, total.Index, q, w, &total)
	}
	if err != nil {
		return protocol.Removed{}, err
	}
	return total.Removed, nil
}

// addCounts adds the counts with which the other shards answer a question.
func (e *Engine) addCounts(ctx context.Context, index uint64, q partial.Writer, w *protocol.Write, total *write.Counts) error {
	return e.gather(ctx, index, e.otherShards(), q, func(_ int, r *partial.Reader) {
		var theirs protocol.Removed
		r.Message(&theirs)
		total.Add(w, &theirs)
	})
}

// AllImports is Imports with the counts of all shards.
func (e *Engine) AllImports(ctx context.Context) (*protocol.ImportList, error) {
	l := e.Imports()
	if _, shards := e.shard(); shards == 1 || len(l.Imports) == 0 {
		return l, nil
	}
	err := e.gather(ctx, l.Applied, e.otherShards(), newQuestion(askImports), func(_ int, r *partial.Reader) {
		var theirs protocol.ImportList
		r.Message(&theirs)
		var kept []protocol.Import // a shard that is ahead may have forgotten some
		for _, m := range l.Imports {
			if i := slices.IndexFunc(theirs.Imports, func(o protocol.Import) bool { return o.ID == m.ID && o.Index == m.Index }); i >= 0 {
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

func (e *Engine) otherShards() []int {
	own, shards := e.shard()
	return slices.Delete(allShards(shards), own, own+1)
}

// gather is askShards, and has each answer read to its end.
func (e *Engine) gather(ctx context.Context, index uint64, shards []int, q partial.Writer, read func(i int, r *partial.Reader)) error {
	answers, err := e.askShards(ctx, index, shards, q)
	if err != nil {
		return err
	}
	for i, answer := range answers {
		r := partial.NewReader(answer)
		read(i, r)
		if err := r.Close(); err != nil {
			return err
		}
	}
	return nil
}
