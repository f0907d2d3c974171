package survey

import (
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// question begins what a node asks shards about a write or a calendar. Questions may be added,
// but none may change (see exchange.Surveys).
//
// The comment of each question lists its fields and, after the arrow, its answer.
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

// answer answers a question from this node's share.
func (s *Surveyor) answer(q []byte) (_ []byte, err error) {
	var answer partial.Writer
	switch r := partial.NewReader(q); question(r.Count(int(questions))) {
	case askRoom:
		err = s.answerRoom(r, &answer)
	case askInspect:
		err = s.answerInspect(r, &answer)
	case askCounts:
		err = s.answerCounts(r, &answer)
	case askPreview:
		err = s.answerPreview(r, &answer)
	case askFindings:
		err = s.answerFindings(r, &answer)
	case askUndeclared:
		err = s.answerUndeclared(r, &answer)
	case askOverwriters:
		err = s.answerOverwriters(r, &answer)
	default:
		answer.Bytes(s.host.Imports().AppendTo(nil))
		err = r.Close()
	}
	return answer, err
}

func (s *Surveyor) answerRoom(r *partial.Reader, answer *partial.Writer) error {
	rt, table := s.host.Root(), r.String()
	slot, err := rt.Catalog().Slot(table)
	for n := r.Len(); err == nil && n > 0; n-- {
		err = write.CheckRoom(rt, slot, r.String(), r.Int())
	}
	if err != nil {
		return err
	}
	answer.Int64(s.host.Writer.Headroom.Longest())
	return r.Close()
}

func (s *Surveyor) answerInspect(r *partial.Reader, answer *partial.Writer) error {
	oldest := r.Bool()
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	s.host.Examine(w)
	var found write.Survey
	s.host.BetweenWrites(func() { found, err = s.host.Writer.Inspect(w, oldest) })
	answer.Bytes(found.Encode())
	return err
}

func (s *Surveyor) answerOverwriters(r *partial.Reader, answer *partial.Writer) error {
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	var ids []protocol.ImportID
	if w.Remove != nil {
		s.host.BetweenWrites(func() {
			if err = s.host.Writer.CheckNoKeyTaken(w.Remove); err == nil {
				ids, err = s.host.Writer.Overwriters(w.Remove)
			}
		})
	}
	answer.Int(len(ids))
	for _, id := range ids {
		answer.String(id.String())
	}
	return err
}

func (s *Surveyor) answerCounts(r *partial.Reader, answer *partial.Writer) error {
	c, ok := s.host.Writer.Counted(r.Uint64(), r.Uint64())
	if !ok {
		return fmt.Errorf("%w: it no longer has the counts", exchange.ErrDeclined)
	}
	answer.Bytes(c.AppendTo(nil))
	return r.Close()
}

func (s *Surveyor) answerPreview(r *partial.Reader, answer *partial.Writer) error {
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	c, err := s.host.Preview(w)
	if err == nil && !c.Summed {
		// The table is no longer the split table that the other node has seen.
		return write.StaleSurvey()
	}
	answer.Bytes(c.AppendTo(nil))
	return err
}

func (s *Surveyor) answerUndeclared(r *partial.Reader, answer *partial.Writer) error {
	w, err := readWrite(r)
	if err != nil {
		return err
	}
	if w.Put != nil && len(w.Put.Reports) > 0 {
		s.host.BetweenWrites(func() { err = s.host.Writer.CheckUndeclared(w.Put) })
	}
	numbers := s.host.Writer.Declared.Numbers()
	answer.Int(len(numbers))
	for _, number := range numbers {
		answer.Int64(int64(number))
	}
	return err
}
