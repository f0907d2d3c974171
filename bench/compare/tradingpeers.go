package compare

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/bench/internal/redis"
)

// dialStore returns a store and a connection that closes at the end of the benchmark.
func (l *lab) dialStore(ctx context.Context, s *store) (*storeServer, *redis.Conn, error) {
	server, err := l.startStore(ctx, s)
	if err != nil {
		return nil, nil, err
	}
	c, err := redis.Dial(ctx, server.Addr())
	if err == nil {
		l.ends = append(l.ends, c.Close)
	}
	return server, c, err
}

// publish sends a ready message of the size of the subject's events to a channel for each list,
// once per tick. The commands are pipelined and ordered by subscriber, for fewer writes.
type publish struct {
	store *store
	lists int
}

func (p publish) label() string { return p.store.name + " PUBLISH" }

func (p publish) open(ctx context.Context, t *trial) (meter, error) {
	server, publisher, err := t.dialStore(ctx, p.store)
	if err != nil {
		return nil, err
	}
	message, channels := strings.Repeat("x", int(t.replySize)), make([]string, t.scaled(p.lists))
	for i := range channels {
		channels[i] = fmt.Sprint("list:", i)
	}
	var subscribers []*subscriber
	for some := range slices.Chunk(channels, perConn(len(channels), sharedConns)) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", server.Addr())
		if err != nil {
			return nil, err
		}
		t.ends = append(t.ends, conn.Close)
		s := &subscriber{conn: conn, buf: make([]byte, 256<<10)}
		if err := s.subscribe(some, message); err != nil {
			return nil, err
		}
		subscribers = append(subscribers, s)
	}
	step := func(context.Context) (err error) {
		var wg sync.WaitGroup
		errs := make([]error, len(subscribers))
		for i, s := range subscribers {
			wg.Go(func() { errs[i] = s.expect(s.messages) })
		}
		for i := 0; i < len(channels) && err == nil; i++ {
			err = publisher.Queue("PUBLISH", channels[i], message)
		}
		err = errors.Join(err, publisher.Flush())
		wg.Wait()
		return errors.Join(err, cmp.Or(errs...))
	}
	return t.schedule().meter(server.PID(), len(channels), step), step(ctx)
}

// subscriber is a connection that knows every byte that it must receive.
type subscriber struct {
	conn     net.Conn
	buf      []byte
	messages []byte // of one tick
}

func (s *subscriber) subscribe(channels []string, message string) error {
	var confirmations []byte
	for i, c := range channels {
		confirmations = fmt.Appendf(confirmations, "*3\r\n$9\r\nsubscribe\r\n$%d\r\n%s\r\n:%d\r\n", len(c), c, i+1)
		s.messages = fmt.Appendf(s.messages, "*3\r\n$7\r\nmessage\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n", len(c), c, len(message), message)
	}
	if _, err := fmt.Fprintf(s.conn, "SUBSCRIBE %s\r\n", strings.Join(channels, " ")); err != nil {
		return err
	}
	return s.expect(confirmations)
}

func (s *subscriber) expect(all []byte) error {
	s.conn.SetReadDeadline(time.Now().Add(catchUpWait))
	for want := range slices.Chunk(all, len(s.buf)) {
		got := s.buf[:len(want)]
		if _, err := io.ReadFull(s.conn, got); err != nil {
			return err
		}
		if !bytes.Equal(got, want) {
			return fmt.Errorf("%w: a subscriber received %.100q", errMismatch, got)
		}
	}
	return nil
}

// storedTicks writes each tick to a store as one pipelined transaction, which is synced once: an
// HSET for each subject, and one ZADD of all their changes.
type storedTicks struct{ store *store }

func (s storedTicks) label() string { return s.store.name + " HSET and ZADD" }

func (s storedTicks) open(ctx context.Context, t *trial) (meter, error) {
	server, c, err := t.dialStore(ctx, s.store)
	if err != nil {
		return nil, err
	}
	if err := t.syncWrites(ctx, c); err != nil {
		return nil, err
	}
	keys, quotes, rnd := t.trading.market.Keys, slices.Clone(t.trading.quotes), newRand()
	step := func(context.Context) error {
		err, changes := c.Queue("MULTI"), []string{"ZADD", "px:change"}
		for i := 0; i < len(keys) && err == nil; i++ {
			q := &quotes[i]
			q.move(rnd, tickMove)
			changes = append(changes, valueText(q.close/q.previous-1), keys[i])
			err = c.Queue("HSET", "px:"+keys[i], "open", valueText(q.open/100), "high", valueText(q.high/100),
				"low", valueText(q.low/100), "close", valueText(q.close/100))
		}
		return errors.Join(err, c.Queue(changes...), c.Queue("EXEC"), c.Flush())
	}
	return checked(t.schedule().meter(server.PID(), len(keys), step), func(context.Context) error {
		i := rnd.IntN(len(keys))
		price, errPrice := c.Do("HGET", "px:"+keys[i], "close")
		change, errChange := c.Do("ZSCORE", "px:change", keys[i])
		want := []string{valueText(quotes[i].close / 100), valueText(quotes[i].close/quotes[i].previous - 1)}
		return errors.Join(errPrice, errChange, equalRows(append(price, change...), want))
	}), step(ctx)
}

// syncWrites makes a store sync each write before it responds, until the end of the benchmark.
func (l *lab) syncWrites(ctx context.Context, c *redis.Conn) error {
	set := func(key, value string) error {
		_, err := c.Do("CONFIG", "SET", key, value)
		return err
	}
	l.ends = append(l.ends, func() error { return set("appendonly", "no") })
	if err := errors.Join(set("appendfsync", "always"), set("appendonly", "yes")); err != nil {
		return err
	}
	return awaitState(ctx, "the store has its append-only file", func() (bool, error) {
		info, err := c.Do("INFO", "persistence")
		return strings.Contains(strings.Join(info, ""), "aof_enabled:1\r\naof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0"), err
	})
}
