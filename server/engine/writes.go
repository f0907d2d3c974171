package engine

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// Apply applies one log entry: all its writes become durable and visible together. outcomes[i]
// returns why write i changed nothing, or is nil. err is a failure of the store, after which the
// engine applies nothing more. An entry that was applied before changes nothing. Apply keeps
// nothing of writes.
func (e *Engine) Apply(index uint64, writes []*protocol.Write) (outcomes []error, err error) {
	entry := protocol.Entry{Index: index, Writes: writes}
	for _, w := range writes {
		entry.Time = max(entry.Time, w.Time)
	}
	all, err := e.ApplyAll([]protocol.Entry{entry})
	return all[0], err
}

// ApplyAll is Apply of several log entries, in the order of their indexes, by one commit: what the
// last of them leaves becomes durable and visible at once. outcomes[i] are those of entry i.
// A commit ends early only after an entry with a step of Divide or NextPurge, and before reports
// that are seconds newer than its first reports.
func (e *Engine) ApplyAll(entries []protocol.Entry) (outcomes [][]error, err error) {
	before, arrived := e.root.Load().Catalog(), e.clockTime()
	outcomes, err = e.applyRun(entries)
	for len(outcomes) < len(entries) { // after an error the writer applies nothing, and repeats it
		var more [][]error
		more, err = e.applyRun(entries[len(outcomes):])
		outcomes = append(outcomes, more...)
	}
	if err == nil {
		e.noteHeartbeats(entries, outcomes, arrived)
		e.judgeAfterWrite(before)
	}
	return outcomes, err
}

// burstReports is the number of reports from which a commit computes for milliseconds, and is worth
// a thread of its own.
const burstReports = 512

// commit applies entries in one batch; applying is held. A large batch gives way to event loops.
func (e *Engine) commit(entries []protocol.Entry) ([][]error, error) {
	if countReports(entries) < burstReports {
		return e.writer.Apply(entries)
	}
	var outcomes [][]error
	var err error
	e.bursts.Run(func() { outcomes, err = e.writer.Apply(entries) })
	return outcomes, err
}

func countReports(entries []protocol.Entry) (n int) {
	for i := range entries {
		for _, w := range entries[i].Writes {
			if w.Put != nil {
				n += len(w.Put.Reports)
			} else if w.Feed != nil {
				n += len(w.Feed.Put.Reports) + len(w.Feed.Removals)
			}
		}
	}
	return n
}

// Check reports whether a write would be refused now, so that a bad one never enters the log. Apply
// checks again, since the catalog may have grown in between.
//
// The repeat of a write is not refused while the write is remembered (protocol.RepeatWindow),
// although a rename, for one, cannot be carried out twice: Check returns nil or *protocol.Repeated,
// as Apply would.
func (e *Engine) Check(w *protocol.Write) error {
	rt := e.root.Load()
	err := write.Check(&rt.Root, w)
	if err == nil {
		err = checkSaved(&rt.Root, w)
	}
	if err == nil && w.Rename != nil && w.Rename.Join && !rt.HasPartial() { // otherwise Survey previews it
		// A join that fails must not reach the log: the first one there rules out a downgrade.
		_, err = e.previewShare(&protocol.Write{Rename: w.Rename})
	}
	return e.unlessRepeated(w, err)
}

// Localize returns a checked write as it must enter the log: w itself, or a copy that is prepared
// for the market zone of its table (docs/internals/spec/semantics.md, rule 38). If a write needs
// that and lacks it, or the zone has changed since, its outcome is ErrStaleSurvey.
func (e *Engine) Localize(w *protocol.Write) (*protocol.Write, error) {
	local, err := write.Localize(e.root.Load().Catalog(), w)
	if err == nil && local != w && w.Tables != nil {
		// A zone that fails must not reach the log: the first one there rules out a downgrade.
		e.betweenWrites(func() { err = e.writer.CheckRezoned(local) })
	}
	return local, e.unlessRepeated(w, err)
}

// unlessRepeated returns the rejection of a write, or *protocol.Repeated if it was applied before.
func (e *Engine) unlessRepeated(w *protocol.Write, rejection error) error {
	if rejection != nil {
		if index, ok := e.writer.EntryOf(w.Origin()); ok && index <= e.Applied() {
			return &protocol.Repeated{Index: index}
		}
	}
	return rejection
}

// Covers reports whether the outcome of a write is independent of the reports that Options.Since
// has left out.
func (e *Engine) Covers(w *protocol.Write) bool {
	e.applying.Lock()
	defer e.done()
	return e.writer.Covers(w)
}

// Preview returns what a Remove or Rename would remove or move now, and changes nothing. Writes
// wait for it, or for its current part if Divide would divide the write.
func (e *Engine) Preview(w *protocol.Write) (protocol.Removed, error) {
	return e.PreviewAll(context.Background(), w)
}

// Backlog returns a table that has expired reports left: one log entry drops only a batch of them.
// Whoever orders writes continues with a Remove of the kind RemoveExpired.
func (e *Engine) Backlog() (table string, ok bool) { return e.writer.Backlog() }

// GrowTables returns the catalog that a write would make of the given tables, or the error with
// which an engine that has them would reject it. It changes neither argument.
func GrowTables(tables []*protocol.Table, p *protocol.PutTables) ([]*protocol.Table, error) {
	grown, err := write.GrowCatalog(model.NewCatalog(tables, 0), p, 0)
	if err != nil {
		return nil, err
	}
	return grown.CopyTables(), nil
}
