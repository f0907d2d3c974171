package engine_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cannedShard responds to every query with one stream.
type cannedShard []byte

func (cannedShard) Readers(int) []string { return []string{"canned"} }

func (c cannedShard) Call(_ context.Context, _ string, _ *protocol.ShardCall, r *protocol.ShardReply) error {
	*r = protocol.ShardReply{State: protocol.ShardDone, Data: bytes.Clone(c)}
	return nil
}

// withBody returns a stream in which the nth message has another body.
func withBody(stream []byte, nth int, body []byte) (changed []byte) {
	for i, m := range messagesOf(stream) {
		if i == nth {
			m.body = body
		}
		changed = append(binary.AppendUvarint(changed, uint64(1+len(m.step)+len(m.body))), byte(len(m.step)))
		changed = append(append(changed, m.step...), m.body...)
	}
	return changed
}

// One message of a real conversation is replaced, in either direction. Its receiver may compute
// nonsense from it or fail the query, but must not panic.
func FuzzMessagesBetweenShards(f *testing.F) {
	s, link := transcriptMarket(f)
	queries := transcriptQueries(s)
	var recorded []*conversation
	for i, q := range queries {
		if err := oracletest.Ask(s.shares[0], q.query, nil).Err; err != nil {
			f.Fatal(err)
		}
		c := link.take()[0]
		recorded = append(recorded, c)
		for direction, stream := range [][]byte{c.sent, c.received} {
			for nth, m := range messagesOf(stream) {
				f.Add(uint8(i), direction == 1, uint8(nth), m.body)
			}
		}
	}
	f.Fuzz(func(t *testing.T, query uint8, toCoordinator bool, nth uint8, body []byte) {
		i := int(query) % len(queries)
		if toCoordinator {
			s.shares[0].SetShards(cannedShard(withBody(recorded[i].received, int(nth), body)))
			oracletest.Ask(s.shares[0], queries[i].query, nil)
			return
		}
		s.shares[1].RunPart(t.Context(), withBody(recorded[i].sent, int(nth), body))
	})
}
