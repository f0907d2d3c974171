//go:build linux

package fresh_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// silenceLimit is when a client of SSE gives up a connection: 5 s after a missed heartbeat.
const silenceLimit = 10 * time.Second

// errWatchEnded is an error of one watch, which the SDKs do not resume.
var errWatchEnded = errors.New("the server has ended a watch")

// watcher follows the lowest price, which is the oldest tick among all companies.
type watcher struct {
	front         string
	servers       []string
	table, column string

	mutex sync.Mutex
	view  view
}

// view is what a watcher shows.
type view struct {
	tick     int
	told     string // why the page may be stale; "" = it is shown as live
	warnings int    // how often it has been told
	lastTold string
}

func (w *watcher) String() string {
	return fmt.Sprintf("%s watch of %s.%s at %s", w.front, w.table, w.column, strings.Join(w.servers, ","))
}

func (w *watcher) look() view {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.view
}

// show notes an event. prices is empty if it leaves the price as it is.
func (w *watcher) show(prices []float64, told string) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if len(prices) > 0 {
		w.view.tick = max(0, int(prices[0]))
	}
	w.view.told = told
	if told != "" {
		w.view.warnings++
		w.view.lastTold = told
	}
}

// startWatchers starts watchers of each server alone, of all nodes, and of all gateways. Half of
// them read the prices through a formula of another table.
func startWatchers(l *layout) (all []*watcher) {
	var running sync.WaitGroup
	l.t.Cleanup(running.Wait)
	start := func(front string, servers []string, follow func(context.Context, *watcher) error) {
		for _, query := range [][2]string{{"prices", "close"}, {"filings", "price"}} {
			w := &watcher{front: front, servers: servers, table: query[0], column: query[1], view: view{told: "connecting"}}
			all = append(all, w)
			running.Go(func() {
				for ctx := l.t.Context(); pause.For(ctx, time.Second) == nil; {
					w.show(nil, fmt.Sprint("the watch has ended: ", follow(ctx, w)))
				}
			})
		}
	}
	for _, servers := range append(slices.Collect(slices.Chunk(slices.Concat(nodes, gateways), 1)), nodes, gateways) {
		c := l.connect(servers...)
		start("native", servers, func(ctx context.Context, w *watcher) error { return w.followNative(ctx, c) })
		if len(servers) == 1 {
			start("SSE", servers, func(ctx context.Context, w *watcher) error { return w.followSSE(ctx, l) })
		}
	}
	return all
}

func (w *watcher) followNative(ctx context.Context, c *client.Client) error {
	screen := &protocol.Screen{Table: w.table, Columns: []protocol.ScreenColumn{{Of: w.column}},
		Sort: []protocol.ScreenKey{{Of: "-" + w.column}}, Limit: 1}
	for event, err := range c.Watch(ctx, screen) {
		if err != nil {
			return err
		}
		w.show(event.Page.Columns[0].Numbers, event.Stale.Code)
	}
	return io.EOF
}

func (w *watcher) followSSE(ctx context.Context, l *layout) error {
	watches := fmt.Sprintf(`{"watches":[{"id":"w","screen":{"table":%q,"columns":[%q],"sort":[{"of":"-%[2]s"}],"limit":1}}]}`, w.table, w.column)
	return l.stream(ctx, l.tokens["app"], w.servers[0], watches, w.showJSON)
}

// stream opens watches at a server, and passes on each page and change until the connection fails.
func (l *layout) stream(ctx context.Context, token, server, watches string, show func(data string) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(silenceLimit, func() { cancel(errors.New("the connection is silent")) })
	defer silence.Stop()
	body, err := l.request(ctx, token, http.MethodPost, l.processes[server].url+"/api/v2/watch", watches)
	if err != nil {
		return err
	}
	defer body.Close()
	lines, kind := bufio.NewScanner(body), ""
	for lines.Scan() {
		silence.Reset(silenceLimit)
		switch field, value, _ := strings.Cut(lines.Text(), ": "); {
		case field == "event":
			kind = value
		case field != "data", kind == "heartbeat":
		case kind == "page", kind == "change":
			if err := show(value); err != nil {
				return err
			}
		case kind == "error":
			return fmt.Errorf("%w: %s", errWatchEnded, value)
		default:
			return fmt.Errorf("%s: %s", kind, value)
		}
	}
	return cmp.Or(context.Cause(ctx), lines.Err(), io.EOF)
}

// showJSON applies an event to the page, which has one row and one column.
func (w *watcher) showJSON(data string) error {
	type row struct{ Data map[string]float64 }
	var event struct {
		Stale   struct{ Code string }
		Data    []row
		Changes []struct {
			Values []float64
			Row    *row
		}
	}
	if err := json.Unmarshal([]byte(data), &event); err != nil {
		return fmt.Errorf("%s: %w", data, err)
	}
	var prices []float64
	for _, change := range event.Changes {
		prices = append(prices, change.Values...)
		if change.Row != nil {
			event.Data = append(event.Data, *change.Row)
		}
	}
	for _, r := range event.Data {
		prices = append(prices, r.Data[w.column])
	}
	w.show(prices, event.Stale.Code)
	return nil
}
