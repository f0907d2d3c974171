package httpcompat

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// longDates answers back-tests with a long row for each date. It waits before date waits, and fails
// at date fails.
type longDates struct {
	*modelBackend
	waits, fails int64
	taken        chan struct{} // the client has the first piece
}

func (l *longDates) Call(ctx context.Context, c operation.Call) (uint64, error) {
	if c.Op != protocol.OpBacktest {
		return l.modelBackend.Call(ctx, c)
	}
	return 9, l.backtest(ctx, c.Request.(*protocol.Backtest), c.Response.(*protocol.ScreenResult), c.Each)
}

func (l *longDates) backtest(ctx context.Context, q *protocol.Backtest, r *protocol.ScreenResult, each func() error) error {
	for _, date := range q.Dates {
		switch date / protocol.SecondsPerDay {
		case l.waits:
			select {
			case <-l.taken:
			case <-ctx.Done():
				return ctx.Err()
			}
		case l.fails:
			return protocol.Errorf(protocol.CodeDeadline, "the screen did not finish")
		}
		*r = protocol.ScreenResult{Applied: 9, Total: 1, Rows: []protocol.ScreenRow{{Subject: "33:1", Name: strings.Repeat("n", pieceBytes/2)}}}
		if err := each(); err != nil {
			return err
		}
	}
	return nil
}

// datesBody is a back-test of ten days.
func datesBody() string {
	var days []string
	for i := range 10 {
		days = append(days, fmt.Sprintf(`"1970-02-%02d"`, i+1)) // the 31st day since 1970 and those behind it
	}
	return `{"known_at" : "at", "at" : [` + strings.Join(days, ",") + `]}`
}

// TestBacktestsComeInPieces reads the first dates of an answer before the later ones are computed.
func TestBacktestsComeInPieces(t *testing.T) {
	for _, test := range []struct {
		name  string
		fails int64
		dates int
		last  string
	}{{"to the end", 0, 10, ""}, {"up to an error", 31 + 7, 7, "the screen did not finish"}} {
		t.Run(test.name, func(t *testing.T) {
			b := &longDates{modelBackend: newModelBackend(), waits: 31 + 5, fails: test.fails, taken: make(chan struct{})}
			_, url := start(t, b, quiet())
			response, err := http.Post(url+"/api/v2/screen/dates", jsonType, strings.NewReader(datesBody()))
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			body := bufio.NewReaderSize(response.Body, 2*pieceBytes)
			begin, err := body.Peek(pieceBytes)
			if err != nil || !strings.HasPrefix(string(begin), `{"data":[{"at":"1970-02-01","total":1,`) {
				t.Fatalf("%.200s, %v", begin, err)
			}
			close(b.taken)
			var answer struct {
				Data  []struct{ At string }
				Error struct{ Detail string }
			}
			if err := json.NewDecoder(body).Decode(&answer); err != nil {
				t.Fatal(err)
			}
			if len(answer.Data) != test.dates || answer.Error.Detail != test.last || response.Header.Get("X-Kamaitachi-Applied") != "9" {
				t.Errorf("%d dates, the error %+v, header %v", len(answer.Data), answer.Error, response.Header)
			}
		})
	}
}

// TestBacktestsThatFailAtOnceAreErrors holds that an error before the first piece is told as that
// of any request.
func TestBacktestsThatFailAtOnceAreErrors(t *testing.T) {
	_, url := start(t, &longDates{modelBackend: newModelBackend(), fails: 31}, quiet())
	if r := send(t, "POST", url+"/api/v2/screen/dates", datesBody()); r.status != 503 || !strings.Contains(r.body, `"status":503,"detail":"the screen did not finish"`) {
		t.Errorf("HTTP %d %s", r.status, r.body)
	}
	_, url = start(t, newModelBackend().load(t), quiet())
	for body, want := range map[string]string{
		`{"at":[]}`: "at least one date is required",
		`{"at":["2020-01-31"],"known_at":"at+3"}`:     `found \"at+3\", expected a date, \"at\", \"at+30d\", \"at-1d\" or \"latest\"`,
		`{"at":["2020-01-31",null],"known_at":"at"}`:  "expected a date",
		`{"known_at":"at-1d"}`:                        "requires a date in at",
		`{"at":"2020-01-31","every":"day"}`:           "every requires a range",
		`{"at":"2020..2021","every":"year"}`:          "expected day, week or month",
		`{"at":"2000..2020","every":"day"}`:           "more than 5000 dates",
		`{"at":["2020-01-31"],"known_at":"tomorrow"}`: "tomorrow",
		`{"universe_at":"then"}`:                      `found \"then\", expected \"now\"`,
	} {
		if r := send(t, "POST", url+"/api/v2/screen/dates", body); r.status != 400 || !strings.Contains(r.body, want) {
			t.Errorf("%s: HTTP %d %s\nwant %s", body, r.status, r.body, want)
		}
	}
}

// TestBacktestOfAnOldClientComesWhole holds that a client of HTTP/1.0, which knows no chunks, gets
// none.
func TestBacktestOfAnOldClientComesWhole(t *testing.T) {
	s, _ := start(t, &longDates{modelBackend: newModelBackend()}, quiet())
	c, err := net.Dial("tcp", s.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	body := datesBody()
	fmt.Fprintf(c, "POST /api/v2/screen/dates HTTP/1.0\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
	r, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	var answer struct{ Data []struct{ At string } }
	if err := json.NewDecoder(r.Body).Decode(&answer); err != nil || len(answer.Data) != 10 || len(r.TransferEncoding) > 0 {
		t.Errorf("%d dates, %v, in the encoding %q", len(answer.Data), err, r.TransferEncoding)
	}
}

// wideDates answers each date with a row of 16 MiB.
type wideDates struct{ *modelBackend }

const wideDate = 16 << 20

func (w wideDates) Call(ctx context.Context, c operation.Call) (uint64, error) {
	q, ok := c.Request.(*protocol.Backtest)
	if !ok {
		return w.modelBackend.Call(ctx, c)
	}
	r := c.Response.(*protocol.ScreenResult)
	for range q.Dates {
		*r = protocol.ScreenResult{Total: 1, Rows: []protocol.ScreenRow{{Subject: "33:1", Name: strings.Repeat("n", wideDate)}}}
		if err := c.Each(); err != nil {
			return 0, err
		}
	}
	return 0, nil
}

// TestPiecesThatNobodyReadsCount holds that a piece counts as memory of clients until its client
// has taken it, so that a few slow ones do not fill the memory.
func TestPiecesThatNobodyReadsCount(t *testing.T) {
	o := quiet()
	o.Memory = netloop.NewMemory(1 << 30)
	_, url := start(t, wideDates{newModelBackend()}, o)
	response, err := http.Post(url+"/api/v2/screen/dates", jsonType, strings.NewReader(datesBody()))
	if err != nil {
		t.Fatal(err)
	}
	counted := func() int64 { return o.Memory.Used() - bufpool.Held() }
	for end := time.Now().Add(10 * time.Second); counted() < wideDate; runtime.Gosched() {
		if time.Now().After(end) {
			t.Fatalf("%d bytes are counted", counted())
		}
	}
	response.Body.Close()
	for end := time.Now().Add(10 * time.Second); counted() >= wideDate; runtime.Gosched() {
		if time.Now().After(end) {
			t.Fatalf("%d bytes are counted after the client has gone", counted())
		}
	}
}
