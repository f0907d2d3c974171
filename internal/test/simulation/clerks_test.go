//go:build simulation

package simulation

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/registers"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	clerks        = 4 // clients
	registerCount = 3
	repeatEvery   = 10                     // one in this many writes of a client is sent again later
	thinking      = 200 * time.Millisecond // at most, between two operations
	oneTry        = 2 * time.Second        // for one attempt
	allTries      = 5 * time.Second        // for one operation
)

func registerName(i int) string { return fmt.Sprint("register:", i) }

func (c *cluster) now() int64 { return int64(time.Since(c.trace.began)) }

func (c *cluster) saw(o registers.Operation) {
	c.seen.Lock()
	defer c.seen.Unlock()
	c.ops = append(c.ops, o)
}

// clerk is a client that writes and reads registers until ctx ends.
func (c *cluster) clerk(ctx context.Context, id int) {
	random := rand.New(rand.NewPCG(c.seed, uint64(100+id)))
	origin := protocol.Origin{Client: protocol.ClientID{'c', byte(id)}}
	for ctx.Err() == nil {
		register := random.IntN(registerCount)
		if random.IntN(2) == 0 {
			c.read(random, id, register)
		} else {
			origin.Sequence++
			c.write(random, id, register, origin)
		}
		time.Sleep(span(random, 0, thinking))
	}
}

// some returns a process that a client may ask, mostly the master; nil: it finds none.
func (c *cluster) some(random *rand.Rand) *process {
	if m := c.master(); m != nil && random.IntN(4) > 0 {
		return m
	}
	return c.nodes[random.IntN(len(c.nodes))].alive()
}

// codeOf returns the code of an error that may be nil.
func codeOf(err error) protocol.Code {
	if err == nil {
		return protocol.CodeOK
	}
	return protocol.AsError(err).Code
}

// newWrite returns a write of a new value that begins now.
func (c *cluster) newWrite(id, register int) registers.Operation {
	return registers.Operation{Client: id, Register: register, Write: true, Value: float64(c.values.Add(1)), Began: c.now()}
}

// write writes a new value, and repeats that until it is acknowledged, as the SDK does.
func (c *cluster) write(random *rand.Rand, id, register int, origin protocol.Origin) {
	o := c.newWrite(id, register)
	for began := time.Now(); time.Since(began) < allTries; time.Sleep(span(random, 0, thinking)) {
		if p := c.some(random); p != nil && c.tryWrite(p, &o, origin) {
			if origin.Sequence%repeatEvery == 0 {
				c.repeatLate(o, origin)
			}
			return
		}
	}
	if o.Unknown {
		c.saw(o)
	}
}

// repeatLate sends an acknowledged write again, as a client does that has missed the response.
// Other clients have written meanwhile, so applying it again would bring back an old value.
func (c *cluster) repeatLate(o registers.Operation, origin protocol.Origin) {
	time.Sleep(thinking)
	if p := c.master(); p != nil {
		ctx, cancel := context.WithTimeout(context.Background(), oneTry)
		defer cancel()
		_, _ = p.raft.Append(ctx, c.put(registerName(o.Register), o.Value, origin)) // whatever the outcome, nothing may change
	}
}

// tryWrite makes one attempt. If the write is acknowledged it records it and returns true.
func (c *cluster) tryWrite(p *process, o *registers.Operation, origin protocol.Origin) bool {
	ctx, cancel := context.WithTimeout(context.Background(), oneTry)
	defer cancel()
	_, err := p.raft.Append(ctx, c.put(registerName(o.Register), o.Value, origin))
	o.Ended = c.now()
	switch code := codeOf(err); {
	case p.dead.Load(): // the answer has not left the node
		o.Unknown = true
	case err == nil:
		o.Unknown = false
		c.saw(*o)
		c.seen.Lock()
		defer c.seen.Unlock()
		c.kept[ownName(o.Value)] = o.Value
		return true
	case code == protocol.CodeUnknownOutcome:
		o.Unknown = true
	case code != protocol.CodeNotMaster && code != protocol.CodeUnavailable && code != protocol.CodeDeadline:
		c.trace.failf("%s refuses a write: %v", p.name, err)
	}
	return false
}

// read reads a register at any node.
func (c *cluster) read(random *rand.Rand, id, register int) { c.readAt(c.some(random), id, register) }

// readAt reads a register linearizably at a node, which may be nil. Failed reads are not recorded.
func (c *cluster) readAt(p *process, id, register int) {
	if p == nil {
		return
	}
	o := registers.Operation{Client: id, Register: register, Began: c.now()}
	ctx, cancel := context.WithTimeout(context.Background(), oneTry)
	defer cancel()
	err := p.raft.Barrier(ctx)
	if err == nil {
		o.Value = p.value(registerName(register))
	}
	o.Ended = c.now()
	code := codeOf(err)
	switch {
	case p.dead.Load():
	case err == nil:
		c.saw(o)
	case code != protocol.CodeNotMaster && code != protocol.CodeUnavailable && !errors.Is(err, context.DeadlineExceeded):
		c.trace.failf("%s refuses a read: %v", p.name, err)
	}
}
