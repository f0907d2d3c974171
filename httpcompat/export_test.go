package httpcompat

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestExportFiltersWhatItStreams(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	const header = "subject,report_date,report_type,declare_date,period,year,name,status,listing_date,category,topics,tag.concept,tag.industry,"
	for _, c := range []struct{ query, want string }{
		{"?ids=1001&subjects=33:00000009,33:00000010&to=2023-09", header + `operating_income
33:00000009,2023-09-30,0408,,596001,2023,"Ninth ""Co""",213001,2009-10-30,stock,stock_a_listing_pool,internet finance,,250000000
`},
		{"?ids=1001&subjects=33:00000009&from=2023-10", strings.TrimSuffix(header, "tag.industry,") + `operating_income
33:00000009,2023-12-31,0408,,596001,2023,"Ninth ""Co""",213001,2009-10-30,stock,stock_a_listing_pool,internet finance,350000000
33:00000009,2023-12-31,0408,2024-03-28,596001,2023,,,,,,,349083652.53078425
`},
		{"?ids=eps&topic=stock_a_listing_pool&from=2023-10&to=2023&superseded=false&format=csv", header + `eps
33:00000009,2023-12-31,0408,2024-03-28,596001,2023,"Ninth ""Co""",213001,2009-10-30,stock,stock_a_listing_pool,internet finance,,1e-07
33:00000010,2023-12-31,0408,,596001,2023,平安 <Bank>,213001,2009-10-30,stock,stock_a_listing_pool,internet,banking,-3
`},
		{"?ids=1001&subjects=33:00000009&known_at=2024-01-01&report_type=0408&from=2023-12-01&format=ndjson",
			`{"subject":"33:00000009","report_date":"2023-12-31","report_type":"0408","period":"596001","year":2023,"name":"Ninth \"Co\"","status":"213001",` +
				`"listing_date":"2009-10-30","category":"stock","topics":["stock_a_listing_pool"],"tag.concept":["internet finance"],"operating_income":350000000}` + "\n"},
		{"?table=macro", header + "gdp\n"},
		{"?table=nothing", `"status":404,"detail":"unknown table \"nothing\""}`},
		{"?ids=nothing", `"status":400,"detail":"table finance has no indicator \"nothing\""}`},
		{"?subjects=nobody", `"status":404,"detail":"there is no subject \"nobody\""}`},
		{"?topic=nothing", `"status":404`},
		{"?from=2024&to=2023", `"status":400`},
		{"?from=yesterday", `field \"from\"`},
		{"?superseded=perhaps", `field \"superseded\"`},
		{"?format=xlsx", `field \"format\"`},
		{"?mood=good", `unknown query parameter \"mood\"`},
	} {
		r := send(t, "GET", url+exportPath+c.query, "")
		if strings.HasSuffix(c.want, "\n") {
			if diff := cmp.Diff(c.want, r.body); diff != "" {
				t.Errorf("%s: %s", c.query, diff)
			}
		} else if !strings.Contains(r.body, c.want) || r.header.Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s: %s %s, want %s", c.query, r.header.Get("Content-Type"), r.body, c.want)
		}
	}
	if r := sendAs(t, "GET", url+exportPath, "", "application/json"); r.status != 406 || !strings.Contains(r.body, "this path returns text/csv,") {
		t.Errorf("an export as JSON: %d %s", r.status, r.body)
	}
}

// A user with rights to some tables exports those alone.
func TestExportAsksForTheRightsOfItsTable(t *testing.T) {
	url, tokens := guardedServer(t, newModelBackend().load(t), io.Discard)
	for query, want := range map[string]string{"": `"status":403`, "?table=macro": `"status":403`, "?table=ops": `unknown table`} {
		if r := ask(t, "GET", url+exportPath+query, "", "Authorization: Bearer "+tokens["narrow"]); !strings.Contains(r.body, want) {
			t.Errorf("%q by a user with rights to ops: %s", query, r.body)
		}
	}
}

// many adds n subjects with a report each.
func many(t *testing.T, b *modelBackend, n int) {
	t.Helper()
	w := &protocol.Put{}
	for i := range n {
		w.Reports = append(w.Reports, protocol.Report{Subject: fmt.Sprintf("many:%05d", i), ReportDate: day("2023-12-31"), Values: []float64{float64(i)}})
	}
	if _, err := b.apply(context.Background(), &protocol.Write{Put: w}); err != nil {
		t.Fatal(err)
	}
}

// An export has more pages than one, and comes whole whichever server a connection is at.
func TestExportOfManyPagesIsWhole(t *testing.T) {
	b := newModelBackend().load(t)
	many(t, b, 3_000)
	_, url := start(t, b, quiet())
	for _, format := range []string{"csv", "ndjson", "arrow"} {
		r := send(t, "GET", url+exportPath+"?ids=1001&format="+format, "")
		for _, i := range []int{0, 1, 999, 1_000, 2_999} {
			if !strings.Contains(r.body, fmt.Sprintf("many:%05d", i)) {
				t.Errorf("%s: subject %d is missing", format, i)
			}
		}
		if lines := strings.Count(r.body, "\n"); format == "csv" && lines != 3_000+5+1 {
			t.Errorf("%d lines", lines)
		}
	}
}

// A stream that breaks is not taken for a whole one, and makes room for the next.
func TestExportThatFailsIsCut(t *testing.T) {
	b := newModelBackend().load(t)
	many(t, b, 3_000)
	s, url := start(t, b, quiet())
	for range 2 * maxExports {
		r, err := http.Get(url + exportPath + "?ids=1001&format=csv")
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewReader(r.Body)
		if _, err := lines.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
		b.mu.Lock()
		b.err = errNoQuorum
		b.mu.Unlock()
		for err = nil; err == nil; {
			_, err = lines.ReadString('\n')
		}
		r.Body.Close()
		b.mu.Lock()
		b.err = nil
		b.mu.Unlock()
		if err.Error() != "unexpected EOF" && err.Error() != "EOF" { // it may have been read before
			t.Errorf("a cut export ends with %v", err)
		}
	}
	if n := len(s.handler.exports); n > 1 {
		t.Errorf("%d exports are still counted", n)
	}
}

// A client that stops reading is cut off after WriteTimeout, and what its export holds is free
// again.
func TestExportThatNobodyReadsIsCut(t *testing.T) {
	b := newModelBackend().load(t)
	const subjects = 3_000
	many(t, b, subjects)
	w := &protocol.PutSubjects{}
	for i := range subjects { // with more text than the buffers of a connection take
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Set: protocol.FieldName,
			Subject: protocol.Subject{Key: fmt.Sprintf("many:%05d", i), Name: strings.Repeat("n", protocol.MaxTextLen)}})
	}
	if _, err := b.apply(context.Background(), &protocol.Write{Subjects: w}); err != nil {
		t.Fatal(err)
	}
	o := quiet()
	o.WriteTimeout = 300 * time.Millisecond
	s, url := start(t, b, o)
	for range maxExports {
		c, err := net.Dial("tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if err := c.(*net.TCPConn).SetReadBuffer(4 << 10); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(c, "GET %s?ids=1001 HTTP/1.1\r\nHost: localhost\r\n\r\n", exportPath)
		if _, err := io.ReadFull(c, make([]byte, len("HTTP/1.1 200 OK"))); err != nil {
			t.Fatal(err)
		}
	}
	for deadline := time.Now().Add(30 * time.Second); len(s.handler.exports) > 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d exports that nobody reads are still under way", len(s.handler.exports))
		}
	}
	if r := send(t, "GET", url+exportPath+"?ids=1001&subjects=33:00000010", ""); r.status != http.StatusOK {
		t.Errorf("the next export: %d %s", r.status, r.body)
	}
}

// Without chunks, only a reset tells a part from the whole.
func TestExportOverHTTP10(t *testing.T) {
	b := &failingPages{modelBackend: newModelBackend().load(t)}
	many(t, b.modelBackend, 3_000)
	s, url := start(t, b, quiet())
	want := send(t, "GET", url+exportPath, "").body
	for i := range 2 * maxExports {
		b.fails.Store(i%2 == 1)
		c, err := net.Dial("tcp", s.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(c, "GET %s HTTP/1.0\r\nHost: localhost\r\n\r\n", exportPath)
		text, err := io.ReadAll(c)
		if c.Close(); (err != nil) != b.fails.Load() || err == nil && !strings.HasSuffix(string(text), "\r\n\r\n"+want) {
			t.Fatalf("export %d: %.300s (%v)", i, text, err)
		}
	}
}

type failingPages struct {
	*modelBackend
	fails atomic.Bool
}

func (f *failingPages) Call(ctx context.Context, c operation.Call) (uint64, error) {
	if q, ok := c.Request.(*protocol.ListSubjects); ok && q.After != "" && f.fails.Load() {
		return 0, errNoQuorum
	}
	return f.modelBackend.Call(ctx, c)
}

func TestHeadOfAnExportReadsOnlyTheFirstPage(t *testing.T) {
	b := &failingPages{modelBackend: newModelBackend().load(t)}
	many(t, b.modelBackend, 3_000)
	b.fails.Store(true)
	log, o := &testlog.Log{}, quiet()
	o.Logger = slog.New(slog.NewTextHandler(log, nil))
	_, url := start(t, b, o)
	for range maxExports + 1 {
		if r := send(t, "HEAD", url+exportPath, ""); r.status != 200 || strings.Contains(log.String(), "ended early") {
			t.Fatalf("status %d, log %s", r.status, log.String())
		}
	}
}

func TestExportWritesValuesAsFiled(t *testing.T) {
	b := newModelBackend().load(t)
	table := protocol.Table{Name: "t", Amendments: protocol.AmendmentsMerge, Splits: "t.split",
		Indicators: []protocol.Indicator{{ID: "eps", PerShare: true}, {ID: "debt"}, {ID: "split"}}}
	put := &protocol.Put{Table: "t", Reports: []protocol.Report{
		{Subject: "A", ReportDate: day("2023-12-31"), Values: []float64{8, 100}},
		{Subject: "A", ReportDate: day("2023-12-31"), DeclareDate: protocol.At(day("2024-08-10"))}}}
	for _, w := range []*protocol.Write{{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}}, {Put: put}} {
		if _, err := b.apply(t.Context(), w); err != nil {
			t.Fatal(err)
		}
	}
	_, url := start(t, b, quiet())
	for _, c := range []struct{ query, end string }{
		{"", ",,,\n"},
		{"&superseded=false", ",8,100,\n"},
	} {
		for _, path := range []string{exportPath, v2Prefix + "export"} {
			r := send(t, "GET", url+path+"?table=t&format=csv"+c.query, "")
			if got := r.header.Get("Kamaitachi-Notices"); got != "" || !strings.HasSuffix(r.body, c.end) {
				t.Errorf("%s %s: notices %q:\n%s", path, c.query, got, r.body)
			}
		}
	}
}
