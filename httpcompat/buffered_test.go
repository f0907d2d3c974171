package httpcompat

import (
	"bufio"
	"compress/gzip"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// overHTTP10AndTLS serves a backend, and returns a function that sends a GET as nginx does.
func overHTTP10AndTLS(t *testing.T, b Backend, o Options) func(path, encoding string) reply {
	o.TLS = testcerts.Open(t, testcerts.Issue(t, t.TempDir(), "127.0.0.1"))
	s, _ := start(t, b, o)
	return func(path, encoding string) reply {
		t.Helper()
		c, err := tls.Dial("tcp", s.Addr().String(), o.TLS.Client(s.Addr().String()))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		fmt.Fprintf(c, "GET %s HTTP/1.0\r\nHost: localhost\r\nAccept-Encoding: %s\r\nConnection: close\r\n\r\n", path, encoding)
		r, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		if r.Header.Get("Content-Encoding") == "gzip" {
			if r.Body, err = gzip.NewReader(r.Body); err != nil {
				t.Fatal(err)
			}
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Fatal(err)
		}
		return reply{r.StatusCode, r.Header, string(body)}
	}
}

func TestExportOverHTTP10AndTLSHasALengthOrFails(t *testing.T) {
	b := &failingPages{modelBackend: newModelBackend().load(t)}
	many(t, b.modelBackend, 3_000)
	_, url := start(t, b, quiet())
	want, get := send(t, "GET", url+exportPath, "").body, overHTTP10AndTLS(t, b, quiet())
	for i := range maxExports + 1 { // neither outcome may keep its place among the exports
		encoding := []string{"identity", "gzip"}[i%2]
		b.fails.Store(false)
		if r := get(exportPath, encoding); r.status != 200 || r.body != want || r.header.Get("Content-Length") == "" {
			t.Errorf("%s: %d %.200s", encoding, r.status, r.body)
		}
		b.fails.Store(true)
		if r := get(exportPath, encoding); r.status != 503 || r.header.Get("Content-Disposition") != "" || !strings.HasSuffix(r.header.Get("Content-Type"), "json") {
			t.Errorf("%s with a failing page: %d %v %.200s", encoding, r.status, r.header, r.body)
		}
	}
}

func TestLongExportOverHTTP10AndTLSHasALengthOrAWarning(t *testing.T) {
	const columns, reports = 200, 1_200
	table, put := protocol.Table{Name: "wide"}, protocol.Put{Table: "wide"}
	var values []float64
	for i := range columns {
		table.Indicators = append(table.Indicators, protocol.Indicator{ID: fmt.Sprint("a_long_column_name_", i)})
		values = append(values, float64(i))
	}
	for i := range reports {
		put.Reports = append(put.Reports, protocol.Report{Subject: "a", ReportDate: day("2020-01-01") + int64(i)*86_400, Values: values})
	}
	b := newModelBackend()
	if _, err := b.calls().PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{table}}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.calls().Put(t.Context(), &put); err != nil {
		t.Fatal(err)
	}
	const path = exportPath + "?table=wide&format=ndjson"
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	warned := func() bool {
		text, err := os.ReadFile(log.Name())
		return err == nil && strings.Contains(string(text), "proxy_http_version 1.1")
	}
	o := quiet()
	o.Logger = slog.New(slog.NewTextHandler(log, nil))
	get := overHTTP10AndTLS(t, b, o)
	want := get(path, "identity")
	if len(want.body) <= maxBufferedMemory || strings.Count(want.body, "\n") != reports || want.header.Get("Content-Length") == "" || warned() {
		t.Errorf("%d bytes, warned %t: %v %.200s", len(want.body), warned(), want.header, want.body)
	}
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing) // Windows
	if r := get(path, "identity"); r.status != 200 || r.body != want.body || !warned() {
		t.Errorf("without a temporary directory: status %d, %d bytes, warned %t", r.status, len(r.body), warned())
	}
}
