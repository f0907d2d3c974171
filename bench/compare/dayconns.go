package compare

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
)

const (
	// maxIdle is well below the time after which a server closes an idle connection.
	maxIdle = 3 * time.Second
	// maxBurst limits the time of the requests that a pool sends in one call.
	maxBurst = 2 * time.Minute
)

// connPool sends encoded HTTP requests in bursts of one for each connection. It needs far less CPU
// time than net/http, so the server is kept busy, and does not wake up for each request.
type connPool struct {
	host     string
	size     int
	conns    []*bufferedConn
	lastUsed time.Time
}

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

// newConnPool returns a pool whose connections close at the end of the benchmark.
func (l *lab) newConnPool(host string, size int) *connPool {
	p := &connPool{host: host, size: size}
	l.ends = append(l.ends, p.close)
	return p
}

func (c *connPool) close() (err error) {
	for _, conn := range c.conns {
		err = errors.Join(err, conn.Close())
	}
	c.conns = nil
	return err
}

// encodePost returns a request that accepts gzip.
func encodePost(r dayRequest, token string) []byte {
	const format = "POST %s HTTP/1.1\r\nHost: localhost\r\nAccept-Encoding: gzip\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s"
	return fmt.Appendf(nil, format, r.route, token, len(r.body), r.body)
}

// connect replaces the connections if the server may have closed them. Each new connection gets a
// first request, so that the server has accepted it before a measurement begins.
func (c *connPool) connect(ctx context.Context) error {
	if time.Since(c.lastUsed) < maxIdle {
		return nil
	}
	if err := c.close(); err != nil {
		return err
	}
	for range c.size {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", c.host)
		if err != nil {
			return err
		}
		c.conns = append(c.conns, &bufferedConn{conn, bufio.NewReaderSize(conn, 64<<10)})
	}
	ready := []byte("GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
	_, _, err := c.exchange(slices.Repeat([][]byte{ready}, c.size))
	return err
}

// measure sends requests, and returns the CPU time of some processes and the bodies as they came.
func (c *connPool) measure(ctx context.Context, requests [][]byte, pids []int) (*sample, [][]byte, error) {
	if err := errors.Join(ctx.Err(), c.connect(ctx)); err != nil {
		return nil, nil, err
	}
	time.Sleep(clockLag)
	before, _ := cpuOf(pids) // It is 0 where the system does not provide it.
	outcome, bodies, err := c.exchange(requests)
	if err != nil {
		return nil, nil, err
	}
	time.Sleep(clockLag)
	after, _ := cpuOf(pids)
	outcome.ServerCPU = after - before
	return &sample{Outcome: outcome}, bodies, nil
}

func (c *connPool) exchange(requests [][]byte) (*bench.Outcome, [][]byte, error) {
	outcome := &bench.Outcome{Requests: len(requests), Latency: bench.NewLatency()}
	var bodies [][]byte
	began := time.Now()
	for _, conn := range c.conns {
		if err := conn.SetDeadline(began.Add(maxBurst)); err != nil {
			return nil, nil, err
		}
	}
	for burst := range slices.Chunk(requests, c.size) {
		sent := time.Now()
		for i, request := range burst {
			if _, err := c.conns[i].Write(request); err != nil {
				return nil, nil, err
			}
		}
		for _, conn := range c.conns[:len(burst)] {
			body, err := conn.readBody()
			if err != nil {
				return nil, nil, err
			}
			bodies = append(bodies, body)
			outcome.ReplySize += float64(len(body)) / float64(len(requests))
			_ = outcome.Latency.RecordValue(max(1, time.Since(sent).Microseconds())) // Only a hung server exceeds the range.
		}
	}
	c.lastUsed = time.Now()
	outcome.Elapsed = c.lastUsed.Sub(began)
	return outcome, bodies, nil
}

// readBody returns the body of the next response, which must be successful.
func (b *bufferedConn) readBody() ([]byte, error) {
	response, err := http.ReadResponse(b.reader, nil)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode == http.StatusOK {
		return body, err
	}
	text, err := decompress([][]byte{body})
	return nil, errors.Join(fmt.Errorf("%s: %.300s", response.Status, text), err)
}

// decompress returns the texts of some bodies. Short responses are not compressed.
func decompress(bodies [][]byte) ([]string, error) {
	const gzipMagic = "\x1f\x8b"
	var (
		reader gzip.Reader
		text   bytes.Buffer
	)
	texts := make([]string, len(bodies))
	for i, body := range bodies {
		if bytes.HasPrefix(body, []byte(gzipMagic)) {
			if err := reader.Reset(bytes.NewReader(body)); err != nil {
				return nil, err
			}
			text.Reset()
			if _, err := text.ReadFrom(&reader); err != nil {
				return nil, err
			}
			body = text.Bytes()
		}
		texts[i] = string(body)
	}
	return texts, nil
}
