package compare

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// openStream watches some lists on one connection, which closes with ctx. read receives their
// events until it fails. The SDK would decode every event, on cores that the server needs.
type openStream func(ctx context.Context, c *crowd, some []follower) (read func() error, err error)

// dial returns a connection that closes with ctx.
func dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err == nil {
		context.AfterFunc(ctx, func() { conn.Close() })
	}
	return conn, err
}

func nativeStream(ctx context.Context, c *crowd, some []follower) (func() error, error) {
	conn, err := dial(ctx, c.server.Addrs["native"])
	if err != nil {
		return nil, err
	}
	if err := native.Greet(conn, protocol.FeatureWatch); err != nil {
		return nil, err
	}
	var requests []byte
	for i := range some {
		query := protocol.Message(some[i].asRanking())
		if some[i].screen {
			query = some[i].asScreen()
		}
		requests = native.AppendRequest(requests, uint64(i), protocol.OpWatch, protocol.NewWatch(query))
	}
	_, err = conn.Write(requests)
	return func() error {
		frames := bufio.NewScanner(conn)
		frames.Buffer(make([]byte, 256<<10), 0)
		frames.Split(func(buf []byte, _ bool) (int, []byte, error) {
			size, h, payload, err := native.Next(buf)
			if size == 0 {
				return 0, nil, err
			}
			return size, buf[:size], c.nativeEvent(some, size, h, payload)
		})
		for frames.Scan() {
		}
		return cmp.Or(frames.Err(), io.EOF)
	}, err
}

func (c *crowd) nativeEvent(some []follower, size int, h protocol.ReplyHeader, payload []byte) (err error) {
	if err := native.Error(h, payload); err != nil {
		return err
	}
	if h.ID >= uint64(len(some)) {
		return fmt.Errorf("%w of watch %d", errEvent, h.ID)
	}
	f := &some[h.ID]
	if f.decoded || len(payload) < listSubjects { // anything longer has rows
		var e protocol.WatchEvent
		if err := e.Decode(payload); err != nil || e.Kind == protocol.WatchHeartbeat {
			return err
		}
		// A change can be short too, such as the end of a delay. Only a decoded list has a page.
		if f.decoded {
			if f.page, err = e.Apply(f.page); err != nil {
				return err
			}
			f.seen.Store(new(pageCells(f.page)))
		}
	}
	c.count(f, h.Applied, size)
	return nil
}

func v2Stream(ctx context.Context, c *crowd, some []follower) (func() error, error) {
	watches := make([]string, len(some))
	for i := range some {
		endpoint, fields := some[i].asJSON()
		watches[i] = fmt.Sprintf(`{"id":"%d",%q:{%s}}`, i, endpoint, fields)
	}
	body, err := c.web.open(ctx, "/api/v2/watch", `{"watches":[`+strings.Join(watches, ",")+"]}")
	return func() error { return c.readSSE(body, some) }, err
}

// readSSE receives Server-Sent Events. The size of one includes all its lines.
func (c *crowd) readSSE(body io.ReadCloser, some []follower) error {
	defer body.Close()
	lines := bufio.NewScanner(body)
	var kind string
	for size := 0; lines.Scan(); {
		size += len(lines.Bytes()) + 1
		switch field, value, _ := bytes.Cut(lines.Bytes(), []byte(": ")); string(field) {
		case "":
			size = 0
		case "event":
			kind = string(value)
		case "data":
			if err := c.jsonEvent(some, size+1, kind, value); err != nil {
				return err
			}
		}
	}
	return cmp.Or(lines.Err(), io.EOF)
}

func (c *crowd) jsonEvent(some []follower, size int, kind string, data []byte) error {
	if kind == "heartbeat" {
		return nil
	}
	id, index := leadingNumber(data, `"watch":"`), leadingNumber(data, `"applied_index":`)
	if kind != "page" && kind != "change" || id >= uint64(len(some)) || index == 0 {
		return fmt.Errorf("%w %s: %.300s", errEvent, kind, data)
	}
	f := &some[id]
	if f.decoded {
		if err := f.applyJSON(data); err != nil {
			return err
		}
		f.seen.Store(new(f.cells(f.rows)))
	}
	c.count(f, index, size)
	return nil
}

// leadingNumber returns the number after a key among the first fields of an event, or 0.
func leadingNumber(data []byte, key string) (n uint64) {
	_, rest, _ := bytes.Cut(data[:min(len(data), 80)], []byte(key))
	for ; len(rest) > 0 && '0' <= rest[0] && rest[0] <= '9'; rest = rest[1:] {
		n = 10*n + uint64(rest[0]-'0')
	}
	return n
}

// applyJSON applies a page or a change of either version of the API. No row enters or leaves a
// list, so each change has both positions.
func (f *follower) applyJSON(data []byte) error {
	var e struct {
		Data    []jsonRow
		Changes []struct {
			From, To uint
			Row      *jsonRow
			Columns  []int
			Values   []json.Number
		}
	}
	if err := json.Unmarshal(data, &e); err != nil {
		return err
	}
	if e.Data != nil {
		f.rows = e.Data
		return nil
	}
	old, listed := f.rows, map[uint]bool{}
	for _, c := range e.Changes {
		listed[c.From] = true
	}
	f.rows = nil
	for i, row := range old {
		if !listed[uint(i)] {
			f.rows = append(f.rows, row)
		}
	}
	for _, c := range e.Changes {
		if c.From >= uint(len(old)) || c.To > uint(len(f.rows)) {
			return fmt.Errorf("%w: a row moves from %d to %d", errEvent, c.From, c.To)
		}
		row := cmp.Or(c.Row, &old[c.From])
		for i, v := range c.Values {
			if i < len(c.Columns) {
				i = c.Columns[i]
			}
			if i < 0 || i >= len(f.columns) {
				return fmt.Errorf("%w: a value of column %d", errEvent, i)
			}
			row.Data[f.columns[i]] = v
		}
		f.rows = slices.Insert(f.rows, int(c.To), *row)
	}
	return nil
}
