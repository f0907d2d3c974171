package watch

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// manual is a source whose feeds the test publishes to, after a first page "a" at index 1.
type manual struct {
	feeds chan *Feed
	fail  chan error // nil = panic
}

func (m *manual) Await(_ context.Context, _ protocol.Flags, minIndex uint64) (uint64, error) {
	return minIndex, nil
}

// obliging confirms any index that a watcher waits for.
type obliging struct {
	*Feed
	cancel context.CancelFunc
}

func (obliging) Share()             {}
func (o obliging) CatchUp(r *Round) { o.Confirm(r, o.MinIndex()) }
func (o obliging) Stop()            { o.cancel() }

func (m *manual) Follow(f *Feed) {
	ctx, cancel := context.WithCancel(context.Background())
	f.Followed(obliging{f, cancel})
	f.Go(func() error { return m.follow(ctx, f) })
}

func publishNow(f *Feed, result *protocol.ScreenResult, index uint64) error {
	var r Round
	defer r.Flush()
	return f.publish(&r, f.pageOf(result), index)
}

func message(u Update) *protocol.WatchEvent {
	m := new(protocol.WatchEvent)
	if err := m.Decode(u.AppendNative(nil)); err != nil {
		panic(err)
	}
	return m
}

func (m *manual) follow(ctx context.Context, f *Feed) error {
	if err := publishNow(f, pageOf("a"), 1); err != nil {
		return err
	}
	m.feeds <- f
	select {
	case err := <-m.fail:
		if err == nil {
			panic("the source failed")
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func pageOf(subjects string) *protocol.ScreenResult {
	page := &protocol.ScreenResult{}
	for _, s := range subjects {
		page.Rows = append(page.Rows, protocol.ScreenRow{Subject: string(s)})
	}
	return page
}

func startHub(t *testing.T, watchers, bytes int, heartbeat time.Duration) (*Hub, *manual) {
	m := &manual{feeds: make(chan *Feed, 8), fail: make(chan error)}
	h := NewHub(m, Options{MaxWatchers: watchers, MaxBytes: bytes, Heartbeat: heartbeat, Logger: slog.New(slog.DiscardHandler)})
	t.Cleanup(func() {
		if h.Close(); h.bytes.Load() != 0 || h.watchers.Load() != 0 || len(h.feeds)+len(h.plans) != 0 {
			t.Errorf("left over: %v", h.AppendStats(nil))
		}
	})
	return h, m
}

func request(where string) Request {
	return Request{Watch: protocol.NewWatch(&protocol.Screen{Where: where})}
}

func open(t *testing.T, h *Hub, r Request) *Watcher {
	t.Helper()
	w, first, err := h.Open(t.Context(), r)
	if err != nil || first.Kind() != protocol.WatchPage {
		t.Fatalf("%+v, %v", first, err)
	}
	t.Cleanup(w.Close)
	return w
}

func publish(t *testing.T, f *Feed, subjects string, index uint64) {
	t.Helper()
	if err := publishNow(f, pageOf(subjects), index); err != nil {
		t.Fatal(err)
	}
}

func next(t *testing.T, w *Watcher) Update {
	t.Helper()
	u, err := w.Next()
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestWatchersShareEventsAndSlowOnesGetOne(t *testing.T) {
	h, m := startHub(t, 3, 1<<20, time.Hour)
	spelled := Request{Watch: &protocol.Watch{Op: protocol.OpScreen, Query: []byte{0x92, 0xc0, 0xa0}}} // [nil, ""]
	one, two, slow := open(t, h, request("")), open(t, h, spelled), open(t, h, request(""))
	f, encodings := <-m.feeds, 0
	encode := func(*protocol.WatchEvent, []byte) []byte { encodings++; return nil }
	for i, subjects := range []string{"ab", "abc", "ac"} {
		publish(t, f, subjects, uint64(2+i))
		next(t, one).Encoded(Native, encode)
		next(t, two).Encoded(Native, encode)
	}
	if encodings != 3 || len(m.feeds) != 0 {
		t.Errorf("%d encodings of 3 events, %d further feeds", encodings, len(m.feeds))
	}
	u := next(t, slow)
	if c := message(u).Changes; u.Index != 4 || len(c) != 1 || c[0] != (protocol.RowChange{Entered: true, Subject: "c", To: 1}) {
		t.Errorf("the slow watcher got %+v at %d", message(u), u.Index)
	}
	publish(t, f, "ac", 5)
	publish(t, f, "x", 3)
	if u := next(t, slow); u.Event != nil {
		t.Errorf("an equal page and an older one gave %+v", message(u))
	}
}

func TestHeartbeatsCarryTheNewestIndex(t *testing.T) {
	h, m := startHub(t, 1, 1<<20, time.Millisecond)
	w := open(t, h, request(""))
	publish(t, <-m.feeds, "a", 9)
	wait.Until(t, "a heartbeat at index 9", func() bool {
		u := next(t, w)
		return u.Event == Heartbeat && u.Index == 9
	})
}

func TestTheFirstPageWaitsForItsIndex(t *testing.T) {
	h, m := startHub(t, 2, 1<<20, time.Hour)
	open(t, h, request(""))
	<-m.feeds
	r := request("")
	r.MinIndex = 7
	w, first, err := h.Open(t.Context(), r)
	if err != nil || first.Index != 7 {
		t.Fatalf("%+v, %v", first, err)
	}
	w.Close()
}

func TestAFailureFollowsTheLastPage(t *testing.T) {
	for want, cause := range map[error]error{protocol.ErrNotFound: protocol.ErrNotFound, protocol.ErrInternal: nil} {
		h, m := startHub(t, 2, 1<<20, time.Hour)
		w := open(t, h, request(""))
		publish(t, <-m.feeds, "b", 2)
		m.fail <- cause
		wait.Until(t, "the feed ends", w.feed.ended.Load)
		h.AppendStats(nil) // waits until the hub has forgotten it
		if u := next(t, w); u.Index != 2 {
			t.Errorf("got %+v before the error", u)
		}
		if _, err := w.Next(); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		open(t, h, request("")) // a new feed
	}
}

func TestLimitsNameTheirKey(t *testing.T) {
	h, m := startHub(t, 2, feedBytes+4<<10, time.Hour)
	slow := open(t, h, request(""))
	if _, _, err := h.Open(t.Context(), request(strings.Repeat("x", 2<<10))); !errors.Is(err, protocol.ErrOverloaded) || !strings.Contains(err.Error(), "max_watch_bytes") {
		t.Errorf("a second query: %v", err)
	}
	fast := open(t, h, request(""))
	if _, _, err := h.Open(t.Context(), request("")); !errors.Is(err, protocol.ErrOverloaded) || !strings.Contains(err.Error(), "max_watches_total") {
		t.Errorf("a third watcher: %v", err)
	}
	f := <-m.feeds
	for i, subjects := range []string{"abcdefg", "bcdefgh"} { // with the slow watcher's page they exceed the limit
		publish(t, f, subjects, uint64(2+i))
		if u := next(t, fast); u.Kind() != protocol.WatchChange {
			t.Errorf("the fast watcher got a %s", u.Kind())
		}
	}
	if u := next(t, slow); u.Kind() != protocol.WatchPage {
		t.Errorf("the slow watcher kept its page, and got a %s", u.Kind())
	}
	if err := publishNow(f, pageOf(strings.Repeat("x", 100)), 4); !errors.Is(err, protocol.ErrOverloaded) {
		t.Errorf("a page that has outgrown the limit: %v", err)
	}
}

func TestFeedsWithOtherParametersShareEqualRows(t *testing.T) {
	h, m := startHub(t, 2, 1<<20, time.Hour)
	var feeds []*Feed
	for _, params := range []protocol.Params{"n = 1", "n = 2"} {
		open(t, h, Request{Watch: protocol.NewWatch(&protocol.Screen{Where: "x > $n", Params: params})})
		feeds = append(feeds, <-m.feeds)
	}
	publish(t, feeds[0], "abc", 2)
	publish(t, feeds[1], "abd", 2)
	one, two := feeds[0].page.rows, feeds[1].page.rows
	if one[1] != two[1] {
		t.Error("each feed has its own copy of an equal row")
	}
	if got := one[2].subject.Subject + two[2].subject.Subject; got != "cd" {
		t.Errorf("the last rows are %q", got)
	}
}
