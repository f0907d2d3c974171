// Package survey lets a node ask the other shards about their shares of split tables.
//
// Applying a write never calls another node. The node that accepts a write therefore collects what
// the write needs to know of other shards before it appends the write to the log, and sums their
// counts afterwards. Calendars ask in the same way which data has arrived. On a full copy, no
// method involves another node.
//
// survey.go has the questions before the log, counts.go has those after it, and answers.go has the
// side of the shard that is asked.
package survey

import (
	"context"
	"math/rand/v2"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/exchange"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/lateness"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/write"
)

// Host is what a Surveyor needs of its engine.
type Host struct {
	// Root returns the newest root.
	Root func() *model.Root
	// WaitApplied returns when the newest root has a log index, or with the context's error.
	WaitApplied func(ctx context.Context, index uint64) error
	// Writer applies the engine's writes.
	Writer *write.Writer
	// BetweenWrites calls a function while no write is applied. The methods of Writer that read
	// reports require that.
	BetweenWrites func(func())
	// Examine does the long reading for the undo or delete of an import in parts, so that other
	// writes need not wait for all of it.
	Examine func(w *protocol.Write)
	// Preview counts what a write would remove of the engine's own share.
	Preview func(w *protocol.Write) (write.Counts, error)
	// Imports lists the imports, with the counts of the engine's own share.
	Imports func() *protocol.ImportList
	// Calendars finds which data has arrived in the engine's own share.
	Calendars *lateness.Monitor
}

// Surveyor asks the questions of one engine, and answers those of other nodes. It is safe for
// concurrent use.
type Surveyor struct {
	// NewID returns the ID of a survey. Only tests that record messages replace it.
	NewID func() uint64

	host  Host
	links *exchange.Links
}

// New returns a Surveyor that reaches the other shards through links.
func New(host Host, links *exchange.Links) *Surveyor {
	return &Surveyor{NewID: rand.Uint64, host: host, links: links}
}

// step names the only message with which a shard responds to a question.
const step exchange.Step = "survey"

// Follow answers the question in the body of a task that another node has started.
func (s *Surveyor) Follow(x *exchange.Exchange, body []byte) error {
	answer, err := s.answer(body)
	if err != nil {
		return err
	}
	_, err = x.Gather(step, answer)
	return err
}

// gather sends a question to one node of each of some shards, which answers once it has applied an
// index. It calls read with each answer and the position of its shard in the list. An answer that
// read does not consume exactly is an error.
func (s *Surveyor) gather(ctx context.Context, index uint64, shards []int, q partial.Writer, read func(i int, r *partial.Reader)) error {
	answers, err := s.ask(ctx, index, shards, q)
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

// ask returns the answers of some shards, in their order. If this node's shard is among them, this
// node answers for it while the others work.
func (s *Surveyor) ask(ctx context.Context, index uint64, shards []int, question []byte) ([][]byte, error) {
	own, _ := s.host.Root().Shard()
	others := slices.DeleteFunc(slices.Clone(shards), func(shard int) bool { return shard == own })
	x := s.links.Start(ctx, exchange.Task{Kind: exchange.SurveyTask, Index: index}, others, question)
	defer x.Close()
	var ownAnswer []byte
	ownPosition := slices.Index(shards, own)
	if ownPosition >= 0 {
		err := s.host.WaitApplied(ctx, index)
		if err == nil {
			ownAnswer, err = s.answer(question)
		}
		if err != nil {
			return nil, err
		}
	}
	parts, err := x.Gather(step, nil)
	if err != nil {
		return nil, err
	}
	// The first part is the coordinator's, which is empty.
	answers := parts[1:]
	if ownPosition >= 0 {
		answers = slices.Insert(answers, ownPosition, ownAnswer)
	}
	return answers, nil
}

func (s *Surveyor) allShards() []int {
	_, count := s.host.Root().Shard()
	shards := make([]int, count)
	for i := range shards {
		shards[i] = i
	}
	return shards
}

func (s *Surveyor) otherShards() []int {
	own, _ := s.host.Root().Shard()
	return slices.DeleteFunc(s.allShards(), func(shard int) bool { return shard == own })
}
