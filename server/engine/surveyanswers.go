package engine

import (
	"context"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// question begins what a node asks shards about a write or a calendar. Questions may be added,
// but none may change (see exchange.Surveys).
type question int

const (
	askRoom        question = iota // table, then keys with their new reports -> Headroom.Longest
	askInspect                     // whether the oldest date is needed, write -> write.Survey
	askCounts                      // index, ID of the survey -> protocol.Removed
	askPreview                     // write -> protocol.Removed
	askImports                     // -> protocol.ImportList
	askFindings                    // time -> lateness.Finding of each calendar; asked only once all nodes have calendars
	askUndeclared                  // write -> write.DeclaredTables.Numbers; asked only for strict writes
	askOverwriters                 // write -> the IDs of write.Writer.Overwriters; asked only for strict writes
	questions
)

func newQuestion(kind question) (q partial.Writer) {
	q.Int(int(kind))
	return q
}

func encodeWrite(w *protocol.Write) []byte {
	return (&protocol.Entry{Writes: []*protocol.Write{w}}).AppendTo(nil)
}

// readWrite reads the write that ends a question.
func readWrite(r *partial.Reader) (*protocol.Write, error) {
	var entry protocol.Entry
	if entry.Decode(r.Bytes()) != nil || len(entry.Writes) != 1 {
		r.Fail()
	}
	if err := r.Close(); err != nil {
		return nil, err
	}
	return entry.Writes[0], nil
}

// answerSurvey answers a question of askShards.
func (e *Engine) answerSurvey(_ context.Context, q []byte) (_ []byte, err error) {
	var answer partial.Writer
	switch r := partial.NewReader(q); question(r.Count(int(questions))) {
	case askRoom:
		err = e.answerRoom(r, &answer)
	case askInspect:
		err = e.answerInspect(r, &answer)
	case askCounts:
		err = e.answerCounts(r, &answer)
	case askPreview:
		err = e.answerPreview(r, &answer)
	case askFindings:
		err = e.answerFindings(r, &answer)
	case askUndeclared:
		err = e.answerUndeclared(r, &answer)
	case askOverwriters:
		err = e.answerOverwriters(r, &answer)
	default:
		answer.Bytes(e.Imports().AppendTo(nil))
		err = r.Close()
	}
	return answer, err
}

func (e *Engine) answerRoom(r *partial.Reader, answer *partial.Writer) error {
	rt, table := &e.root.Load().Root, r.String()
	slot, err := rt.Catalog().Slot(table)
	for n := r.Len(); err == nil && n > 0; n-- {
		err = write.CheckRoom(rt, slot, r.String(), r.Int())
	}
	if err != nil {
		return err
	}
	answer.Int64(e.writer.Headroom.Longest())
	return r.Close()
}

func (e *Engine) answerInspect(r *partial.Reader, answer *partial.Writer) error {
	oldest := r.Bool()
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	e.examine(w)
	e.applying.Lock()
	defer e.done()
	s, err := e.writer.Inspect(w, oldest)
	answer.Bytes(s.Encode())
	return err
}

func (e *Engine) answerOverwriters(r *partial.Reader, answer *partial.Writer) error {
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	var ids []protocol.ImportID
	if w.Remove != nil {
		e.betweenWrites(func() {
			if err = e.writer.CheckNoKeyTaken(w.Remove); err == nil {
				ids, err = e.writer.Overwriters(w.Remove)
			}
		})
	}
	answer.Int(len(ids))
	for _, id := range ids {
		answer.String(id.String())
	}
	return err
}

func (e *Engine) answerCounts(r *partial.Reader, answer *partial.Writer) error {
	c, ok := e.writer.Counted(r.Uint64(), r.Uint64())
	if !ok {
		return fmt.Errorf("%w: it no longer has the counts", errDeclined)
	}
	answer.Bytes(c.AppendTo(nil))
	return r.Close()
}

func (e *Engine) answerPreview(r *partial.Reader, answer *partial.Writer) error {
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	c, err := e.previewShare(w)
	if err == nil && !c.Summed { // the table is no longer the split one
		return write.StaleSurvey()
	}
	answer.Bytes(c.AppendTo(nil))
	return err
}

// previewShare counts what a write would remove of this engine's share.
func (e *Engine) previewShare(w *protocol.Write) (write.Counts, error) {
	if w.Remove != nil && w.Remove.Kind == protocol.RemoveIndicator {
		return e.countIndicator(w)
	}
	e.examine(w)
	e.applying.Lock()
	defer e.done()
	return e.writer.Preview(w)
}
