package compare

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// liveRankings is scenario 3 with the columns and the sort key of a list.
type liveRankings struct{ quiet bool }

func (l liveRankings) label() string {
	if l.quiet {
		return quietLabel
	}
	return subject
}

func (l liveRankings) open(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	m, err := t.meter(ctx, n.liveLoad())
	return l.surround(t, m), err
}

func (t *tradingNode) liveLoad() bench.Load {
	load := t.load(rankings, "")
	load.Dialect = func() bench.Dialect { return liveDialect{} }
	return load
}

// surround adds the ticks and the check of results to a load. It leaves the node warm, so that the
// quiet side does not pay for the last tick of another.
func (l liveRankings) surround(t *trial, m meter) meter {
	n := t.trading
	if !l.quiet {
		m = n.whileTicking(m)
	}
	return checked(m, func(ctx context.Context) error {
		list := n.newList(liveColumns, false)
		var r protocol.Result
		if err := n.sdk.Snapshot(ctx, list.asRanking(), &r); err != nil {
			return err
		}
		if err := n.expectPage(ctx, list, pageCells(protocol.RankingPage(&r))); err != nil || l.quiet {
			return err
		}
		warmup := n.liveLoad()
		warmup.Requests = 4 * len(n.quotes)
		_, err := bench.Run(ctx, warmup)
		return err
	})
}

// liveDialect directs rankings to liveColumns.
type liveDialect struct{ native.Dialect }

func (liveDialect) AppendRequest(dst []byte, id uint64, q *bench.Query) []byte {
	q.Snapshot.Table, q.Snapshot.IDs, q.Snapshot.Field = dailyTable, liveColumns, liveColumns[1]
	return native.AppendRequest(dst, id, q.Op, &q.Snapshot)
}

// polled requests someLists over HTTP after each tick. Every list is new, so that the side without
// ticks gets no response from the reply cache.
type polled struct {
	screens bool
	stored  bool // storedColumns without ticks
}

func (p polled) label() string {
	if p.stored {
		return storedLabel
	}
	return subject
}

func (p polled) open(ctx context.Context, t *trial) (meter, error) {
	n, err := t.tradingNode(ctx)
	if err != nil {
		return nil, err
	}
	web, columns, each := t.web(n.Addrs["http"]), liveColumns, t.scaled(someLists/bench.DefaultConns)
	if p.stored {
		columns = storedColumns
	}
	step := func(ctx context.Context) error {
		if !p.stored {
			if err := n.tick(ctx); err != nil {
				return err
			}
		}
		var wg sync.WaitGroup
		errs := make([]error, bench.DefaultConns)
		for conn := range errs {
			lists := make([]watchlist, each)
			for i := range lists {
				lists[i] = n.newList(columns, p.screens)
			}
			wg.Go(func() { errs[conn] = p.request(ctx, web, io.Discard, lists...) })
		}
		wg.Wait()
		return cmp.Or(errs...)
	}
	m := t.schedule().meter(n.PID(), each*bench.DefaultConns, step)
	if !p.stored {
		m = n.lessTicks(t.schedule(), m)
	}
	return checked(m, func(ctx context.Context) error {
		var body bytes.Buffer
		list := n.newList(columns, p.screens)
		if err := p.request(ctx, web, &body, list); err != nil {
			return err
		}
		var page struct{ Data []jsonRow }
		if err := json.Unmarshal(body.Bytes(), &page); err != nil {
			return err
		}
		return n.expectPage(ctx, list, list.cells(page.Data))
	}), step(ctx)
}

// request requests lists in turn, and copies the responses to w.
func (p polled) request(ctx context.Context, web webClient, w io.Writer, lists ...watchlist) error {
	for _, list := range lists {
		endpoint, fields := list.asJSON()
		if err := web.copy(ctx, w, "/api/v2/"+endpoint, "{"+fields+`,"notices":false}`); err != nil {
			return err
		}
	}
	return nil
}

// webClient sends uncompressed HTTP requests to one server.
type webClient struct {
	host      string
	transport *http.Transport
	token     string // "" = none
	gzip      bool   // responses may be compressed, and are not decompressed
}

// web returns a client whose connections close at the end of the benchmark.
func (l *lab) web(host string) webClient {
	w := webClient{host: host, transport: &http.Transport{DisableCompression: true, MaxIdleConnsPerHost: bench.DefaultConns, ReadBufferSize: 16 << 10}}
	l.ends = append(l.ends, func() error { w.transport.CloseIdleConnections(); return nil })
	return w
}

// open sends a POST, or a GET if body is empty, and returns the body of a successful response.
func (w webClient) open(ctx context.Context, path, body string) (io.ReadCloser, error) {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequestWithContext(ctx, method, "http://"+w.host+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if w.token != "" {
		request.Header.Set("Authorization", "Bearer "+w.token)
	}
	if w.gzip {
		request.Header.Set("Accept-Encoding", "gzip")
	}
	response, err := w.transport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		text, _ := io.ReadAll(io.LimitReader(response.Body, 300))
		if response.StatusCode == http.StatusServiceUnavailable {
			return nil, fmt.Errorf("%s: %w: %s", request.URL.Path, errUnavailable, text)
		}
		return nil, fmt.Errorf("%s: %s: %s", request.URL.Path, response.Status, text)
	}
	return response.Body, nil
}

var errUnavailable = errors.New("503 Service Unavailable")

// send discards the response. Like an application, it retries a request that the default
// max_queue_age rejects. The CPU time of the rejections counts for the request that succeeds.
func (w webClient) send(ctx context.Context, path, body string) error {
	const attempts, backoff = 50, 100 * time.Millisecond
	for attempt := 1; ; attempt++ {
		if err := w.copy(ctx, io.Discard, path, body); !errors.Is(err, errUnavailable) || attempt == attempts {
			return err
		}
		if err := pause.For(ctx, backoff); err != nil {
			return err
		}
	}
}

// copy is open for a response that is copied to dst.
func (w webClient) copy(ctx context.Context, dst io.Writer, path, body string) error {
	r, err := w.open(ctx, path, body)
	if err != nil {
		return err
	}
	_, err = io.Copy(dst, r)
	return errors.Join(err, r.Close())
}
