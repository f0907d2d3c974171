package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/query/logstep"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// StepLog is the log to which Divide appends.
type StepLog = logstep.Log

// Divides reports whether Divide may have anything to do for a write. It does not block.
func (e *Engine) Divides(w *protocol.Write) bool {
	if w.Tables != nil {
		return slices.ContainsFunc(w.Tables.Tables, func(t protocol.Table) bool { return len(t.Formulas)+len(t.Screens) > 0 })
	}
	if w.Remove == nil {
		return write.MayDisplace(&e.root.Load().Root, w)
	}
	return w.Remove.Kind == protocol.RemoveIndicator || e.removesLongImport(w)
}

// Divide appends the steps that should precede a checked write (DESIGN.md, "Long writes"). If it
// returns a step, the caller appends that instead of w, and w.Removed has the counts. Applying a
// write without Divide is correct, but other writes may wait long for it.
func (e *Engine) Divide(ctx context.Context, w *protocol.Write, log StepLog) (instead *protocol.Write, err error) {
	switch {
	case !e.Divides(w):
	case w.Tables != nil:
		err = e.allowLanguage(w, log)
	case w.Remove == nil:
		err = e.assignImports(w, log)
	case w.Remove.Kind == protocol.RemoveIndicator:
		instead, err = e.retirement(ctx, w)
	default:
		err = e.examineEverywhere(w, log)
	}
	return instead, e.unlessRepeated(w, err)
}

// allowLanguage rejects a write after which a formula or a saved screen needs this release,
// unless all nodes have it. The write alone need not show it, since it may use or change
// other formulas. Only the node that accepts a write checks this; applying it does not.
func (e *Engine) allowLanguage(w *protocol.Write, log StepLog) error {
	rt := e.root.Load()
	next, err := catalogAfter(&rt.Root, w)
	if err != nil {
		return err
	}
	name, level := next.RaisedLevel(rt.Catalog())
	if level == language.Base || log.AllowNewKind == nil {
		return nil
	}
	if err := log.AllowNewKind(); err != nil {
		return fmt.Errorf("%s uses a function that the previous release lacks: %w", name, err)
	}
	return nil
}

// NextPurge returns a write that removes a bounded part of the values of deleted indicators, or nil
// if this engine has none. The master appends it to the log, without Check.
func (e *Engine) NextPurge() (step *protocol.Write) {
	if e.Unpurged() > 0 {
		e.betweenWrites(func() { step = e.writer.NextPurge() })
	}
	return step
}

// Unpurged returns the number of series that may still have values of deleted indicators.
func (e *Engine) Unpurged() int { return e.writer.Unpurged() }

// betweenWrites calls f while no write is applied.
func (e *Engine) betweenWrites(f func()) {
	e.applying.Lock()
	defer e.done()
	f()
}

// retirement returns the step that deletes an indicator, or nil if w itself is to do that.
func (e *Engine) retirement(ctx context.Context, w *protocol.Write) (*protocol.Write, error) {
	rt := e.root.Load()
	slot, err := rt.Catalog().Slot(w.Remove.Table)
	if err != nil {
		return nil, err
	}
	t := rt.Table(slot)
	long := e.writer.Long(t.SeriesCount(), t.ReportCount(), t.ValueCount())
	if !long && !rt.Partial(slot) {
		return nil, nil
	}
	counts, err := e.PreviewAll(ctx, w)
	if err != nil || !long && !e.writer.Long(0, counts.Values, 0) {
		return nil, err
	}
	step := *w.Remove
	step.Kind, w.Removed = logstep.Retire, counts
	return &protocol.Write{Remove: &step}, nil
}

// countIndicator is a dry run of deleting an indicator. Writes are applied between its parts.
func (e *Engine) countIndicator(w *protocol.Write) (_ write.Counts, err error) {
	var c write.IndicatorCount
	for more := true; more; {
		e.betweenWrites(func() { more, err = e.writer.CountIndicator(w, &c) })
	}
	return c.Counts, err
}

func (e *Engine) removesLongImport(w *protocol.Write) bool {
	if w.Remove == nil || w.Remove.Kind != protocol.RemoveImport {
		return false
	}
	m := write.FindImport(&e.root.Load().Root, w.Remove.Import)
	return m != nil && e.writer.Long(0, m.Reports, 0)
}

// examine prepares this engine for a write, if it undoes or deletes a large import.
func (e *Engine) examine(w *protocol.Write) {
	var p write.ExamProgress
	for more := e.removesLongImport(w); more; {
		e.betweenWrites(func() {
			e.writer.Examine(w.Remove.Import, false)
			more = e.writer.ExamContinues(w.Remove.Import, &p)
		})
	}
}

// examineEverywhere is examine on all nodes.
func (e *Engine) examineEverywhere(w *protocol.Write, log logstep.Log) error {
	if !log.Replicated {
		e.examine(w)
		return nil
	}
	var p write.ExamProgress
	for more := true; more; {
		if err := log.Append(&protocol.Write{Remove: &protocol.Remove{Kind: logstep.Examine, Import: w.Remove.Import}}); err != nil {
			return err
		}
		e.betweenWrites(func() { more = e.writer.ExamContinues(w.Remove.Import, &p) })
	}
	return nil
}

// assignImports has imports kept for each table before w begins another one.
func (e *Engine) assignImports(w *protocol.Write, log logstep.Log) (err error) {
	var steps []*protocol.Write
	e.betweenWrites(func() { steps, err = e.writer.Assignments(w) })
	if len(steps) == 0 {
		return err
	}
	for _, step := range steps {
		if err := log.Append(step); err != nil {
			return err
		}
	}
	return nil
}

// applyRun commits entries up to the first one with a step. A step is a small record for much work,
// so a node that catches up would otherwise build one batch of many. It also ends a commit whose
// reports would span too long a time.
func (e *Engine) applyRun(entries []protocol.Entry) (outcomes [][]error, err error) {
	e.applying.Lock()
	defer e.done()
	entries = entries[:write.CommitLength(entries)]
	var last []*protocol.Write
	if i := slices.IndexFunc(entries, func(entry protocol.Entry) bool { return slices.ContainsFunc(entry.Writes, logstep.Is) }); i >= 0 {
		if entries = entries[:i+1]; entries[i].Index > e.Applied() {
			last = entries[i].Writes
		}
	}
	e.tracker.applying = entries
	outcomes, err = e.commit(entries)
	e.tracker.applying = nil
	e.writer.Restore()
	for _, w := range last {
		if err == nil && w.Remove != nil && w.Remove.Kind == logstep.Examine {
			e.writer.Examine(w.Remove.Import, true)
		}
	}
	return outcomes, err
}
