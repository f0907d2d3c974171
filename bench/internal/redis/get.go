package redis

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"

	"github.com/kamaitachi/kamaitachi/bench"
)

// inOrder is the common part of all Redis dialects: no greeting, no ids, replies in the order of
// the requests.
type inOrder struct{ answered uint64 }

func (i *inOrder) Greet(net.Conn) error { return nil }

func (i *inOrder) SetID([]byte, uint64) {}

// id returns the id of the current reply.
func (i *inOrder) id() uint64 {
	i.answered++
	return i.answered - 1
}

// ReadyKeys is the number of payloads for GET: one for each subject of the default market. A user
// who computes answers beforehand has as many at least, and more than fit a processor's own caches.
const ReadyKeys = 5_000

// ReadyKey returns the key of payload i, modulo ReadyKeys, of size bytes.
func ReadyKey(size, i int) string {
	return "ready:" + strconv.Itoa(size) + ":" + strconv.Itoa(i%ReadyKeys)
}

// FillReady stores ReadyKeys payloads of size bytes.
func FillReady(ctx context.Context, addr string, size int) error {
	c, err := Dial(ctx, addr)
	if err != nil {
		return err
	}
	defer c.Close()
	for i := range ReadyKeys {
		payload := bytes.Repeat([]byte{'a' + byte(i%26)}, size)
		if err := c.Queue("SET", ReadyKey(size, i), string(payload)); err != nil {
			return fmt.Errorf("fill redis: %w", err)
		}
	}
	return c.Flush()
}

// Get answers every query with a GET of a random payload of Size bytes (FillReady).
type Get struct {
	inOrder
	Size int
}

// AppendRequest appends a GET. The content of the query does not matter.
func (g *Get) AppendRequest(dst []byte, _ uint64, _ *bench.Query) []byte {
	return appendCommand(dst, "GET", ReadyKey(g.Size, rand.IntN(ReadyKeys)))
}

// Reply decodes a payload.
func (g *Get) Reply(buf []byte) (int, uint64, bool, error) {
	e, err := next(buf)
	if err != nil || e.size == 0 {
		return 0, 0, false, err
	}
	if e.kind != '$' && e.kind != '-' {
		return 0, 0, false, fmt.Errorf("%w to GET with %q", ErrReply, e.kind)
	}
	return e.size, g.id(), e.kind == '$' && e.n == g.Size, nil
}
