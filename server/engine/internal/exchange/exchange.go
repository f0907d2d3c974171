// Package exchange connects the nodes that run one query of a split table.
//
// The coordinator and one node of each other shard run the same plan on their own subjects. At each
// stage of the plan they merge a value of package partial (stages.go). Which stage follows must
// depend only on the request and on merged values, never on what a single node holds or has cached.
// Each message names its stage, and a node that finds another one fails the query.
//
// Messages travel in two streams of bytes for each shard, which SHARD calls and their responses
// carry. A shard batches its messages until it needs a response (session.go). The coordinator makes
// the first call to each shard without waiting, and any further ones on a goroutine (peer.go).
package exchange

import (
	"encoding/binary"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Step names the purpose of a message.
type Step string

// The steps of this package.
const (
	stepOpen  Step = "open"
	stepError Step = "error"
)

// link is the two streams between the coordinator and a shard, as one of them sees it.
type link interface {
	send(step Step, body []byte) error
	read() ([]byte, error)
}

// channel divides the streams of a link into messages: length, step and body.
type channel struct {
	link
	unread []byte
	query  *running.Query // of the coordinator
	peers  int            // whose messages of a stage it holds together
}

func appendMessage(dst []byte, step Step, body []byte) []byte {
	size := 1 + len(step) + len(body)
	dst = binary.AppendUvarint(slices.Grow(dst, binary.MaxVarintLen64+size), uint64(size))
	return append(append(append(dst, byte(len(step))), step...), body...)
}

// receive returns the body of the next message, which stays valid, or the other node's error.
func (c *channel) receive(step Step) ([]byte, error) {
	for {
		if size, n := binary.Uvarint(c.unread); n > 0 && size <= uint64(len(c.unread)-n) {
			message := c.unread[n:][:size]
			c.unread = c.unread[n+int(size):]
			return bodyOf(message, step)
		}
		data, err := c.read()
		if err == nil { // a message is copied as it grows, and then decoded
			err = c.query.Hold(running.Shards, (len(c.unread)+len(data))*(2*c.peers+1))
		}
		if err != nil {
			return nil, err
		}
		c.unread = joined(c.unread, data)
	}
}

// joined appends data to a buffer, or takes over its memory if the buffer is empty.
func joined(buffer, data []byte) []byte {
	if len(buffer) == 0 {
		return data
	}
	return append(buffer, data...)
}

func bodyOf(message []byte, want Step) ([]byte, error) {
	if len(message) == 0 || int(message[0]) >= len(message) {
		return nil, partial.ErrMalformed
	}
	step, body := message[1:][:message[0]], slices.Clip(message[1+int(message[0]):])
	switch Step(step) {
	case want:
		return body, nil
	case stepError:
		r := partial.NewReader(body)
		failure := &protocol.Error{Code: protocol.Code(r.Count(int(protocol.MaxCode) + 1)), Message: r.String(), Detail: r.String()}
		if err := r.Close(); err != nil {
			return nil, err
		}
		return nil, failure
	}
	return nil, protocol.Errorf(protocol.CodeInternal, "the shards are out of step: expected %q, received %q", want, step)
}

// Exchange is one node's side of a query. It is not safe for concurrent use.
type Exchange struct {
	channels []channel // to each other shard, or to the coordinator
	leads    bool
	close    func()
}

// Serves names the query of a shard's part. It gives up its turn while it waits for the
// coordinator.
func (e *Exchange) Serves(q *running.Query) {
	if s, ok := e.channels[0].link.(*session); ok {
		s.query = q
	}
}

// Leads reports whether this node is the coordinator, as that of a nil Exchange is.
func (e *Exchange) Leads() bool { return e == nil || e.leads }

// Gather sends a part to the coordinator, without waiting. There it returns the parts of all nodes,
// its own first; elsewhere it returns none.
func (e *Exchange) Gather(step Step, part []byte) ([][]byte, error) {
	if !e.leads {
		return nil, e.channels[0].send(step, part)
	}
	parts := append(make([][]byte, 0, 1+len(e.channels)), part)
	for i := range e.channels {
		theirs, err := e.channels[i].receive(step)
		if err != nil {
			return nil, err
		}
		parts = append(parts, theirs)
	}
	return parts, nil
}

// Scatter returns this node's response to a Gather. Only the coordinator passes responses, in the
// order of the parts.
func (e *Exchange) Scatter(step Step, responses [][]byte) ([]byte, error) {
	if !e.leads {
		return e.channels[0].receive(step)
	}
	for i := range e.channels {
		if err := e.channels[i].send(step, responses[1+i]); err != nil {
			return nil, err
		}
	}
	return responses[0], nil
}

// Close ends the query on the shards that still work on it. It does not wait for them.
func (e *Exchange) Close() {
	if e.close != nil {
		e.close()
	}
}
