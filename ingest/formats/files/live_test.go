package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pipedImport is an import from an open pipe, and its sink.
type pipedImport struct {
	*io.PipeWriter
	done chan error

	mu       sync.Mutex
	values   []string
	puts     int
	cells    map[string]string // the last write of each value
	warnings []string
}

var errSink = errors.New("the sink rejects this subject")

func (*pipedImport) PutTables(context.Context, *protocol.PutTables) error     { return nil }
func (*pipedImport) PutSubjects(context.Context, *protocol.PutSubjects) error { return nil }

func (p *pipedImport) Put(_ context.Context, w *protocol.Put) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.puts++
	for _, r := range w.Reports {
		if r.Subject == "rejected" {
			return errSink
		}
		for _, id := range w.IDs {
			p.cells[r.Subject+"."+id] = "cleared"
		}
		for i, v := range r.Values {
			if v == v {
				p.cells[r.Subject+"."+w.IDs[i]] = fmt.Sprint(v)
				p.values = append(p.values, fmt.Sprintf("%s.%s=%v", r.Subject, w.IDs[i], v))
			}
		}
	}
	return nil
}

// take returns the values that were written since the last call.
func (p *pipedImport) take() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	values := p.values
	p.values = nil
	return values
}

func (p *pipedImport) warn(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.warnings = append(p.warnings, text)
}

// pipeOptions are the options of an import from a pipe.
type pipeOptions struct {
	source dataset.SourceOptions
	importer.Options
}

func importPipe(ctx context.Context, t *testing.T, words map[string]string, changes ...func(*pipeOptions)) *pipedImport {
	t.Helper()
	m, err := dataset.ReadMapping("", words)
	if err != nil {
		t.Fatal(err)
	}
	r, w := io.Pipe()
	t.Cleanup(func() { w.Close() })
	p := &pipedImport{PipeWriter: w, done: make(chan error, 1), cells: map[string]string{}}
	table := protocol.Table{Name: "t", Number: 1, Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b"}}}
	o := pipeOptions{dataset.SourceOptions{Table: table, Mapping: m, Live: true, MarksAbsent: true, OnWarning: p.warn},
		importer.Options{Table: table, MaxErrors: -1, OnWarning: p.warn}}
	for _, change := range changes {
		change(&o)
	}
	go func() {
		src, err := Open(ctx, dataset.Stdin, r, o.source)
		if err == nil {
			_, err = importer.Import(ctx, src, p, o.Options)
			src.Close()
		}
		p.done <- err
	}()
	return p
}

const pipeHeader = "subject,report_date,a\n"

func TestOpenPipeWritesEachLineWithinASecond(t *testing.T) {
	mapped := map[string]string{"subject": "id.code", "date": "day"}
	message := func(values string) string { return `{"id":{"code":"X"},"day":"2024",` + values + "}\n" }
	wide := func(text string) string { return strings.Join(strings.Split(text, ""), "\x00") + "\x00" }
	for name, c := range map[string]struct {
		words map[string]string
		steps []string // pairs of input and the values that it adds
	}{
		"csv":           {nil, []string{pipeHeader, "", "X,2024,1\nY,2024,2", "X.a=1", "5\n", "Y.a=25"}},
		"title":         {nil, []string{"Prices\nof today\n", "", pipeHeader + "X,2024,1\n", "X.a=1"}},
		"cr":            {nil, []string{"subject,report_date,a\rX,2024,1\r", "X.a=1", "X,2024,2\r", "X.a=2"}},
		"open quote":    {nil, []string{pipeHeader + "X,2024,1\nY,2024,\"2\n", "X.a=1", "\"\n", "Y.a=2"}},
		"cut character": {nil, []string{pipeHeader + "X,2024,1\n\xe4\xb8", "X.a=1", "\xad,2024,2\n", "中.a=2"}},
		"utf-16":        {nil, []string{"\xff\xfe" + wide(pipeHeader+"X,2024,1\n"), "X.a=1", wide("X,2024,2\n"), "X.a=2"}},
		"gb18030":       {map[string]string{"encoding": "gbk"}, []string{pipeHeader + "\xd6\xd0,2024,1\n", "中.a=1", "X,2024,2\n", "X.a=2"}},
		"late decimal":  {nil, []string{"subject;report_date;a\nX;2024;1\n", "X.a=1", "X;2024;2,5\n", "X.a=2.5", "X;2024;1,234\n", "X.a=1.234"}},
		"late order":    {nil, []string{pipeHeader + "X,03/04/2023,1\n", "", "X,31/12/2023,2\n", "X.a=1 X.a=2"}},
		"ndjson":        {nil, []string{`{"subject":"X","report_date":"2024","a":1}` + "\n", "X.a=1"}},
		"mapped ndjson": {mapped, []string{message(`"a":1`) + "\n", "X.a=1", "{cut\n" + message(`"unknown":1`), "",
			message(`"b":3,"a":2`), "X.a=2 X.b=3"}},
		"unknown key first": {mapped, []string{message(`"z":1`), "", message(`"a":1`) + message(`"y":1`) + message(`"b":2`), "X.a=1 X.b=2"}},
		"truncated message": {mapped, []string{message(`"a":1`), "X.a=1", `{"a":1,` + "\n" + message(`"a":2`), "X.a=2"}},
		"bad cells":         {nil, []string{pipeHeader + "X,2024,1\n", "X.a=1", "X,2024,oops\nX,never,1\nX,2024,2\n", "X.a=2"}},
		"bad first message": {with(mapped, "format", "ndjson"), []string{"{cut\n" + message(`"a":1`), "X.a=1"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := importPipe(t.Context(), t, c.words)
				for step := range slices.Chunk(c.steps, 2) {
					fmt.Fprint(p, step[0])
					time.Sleep(time.Second / 2)
					if got := strings.Join(p.take(), " "); got != step[1] {
						t.Fatalf("after %q: wrote %q, want %q", step[0], got, step[1])
					}
				}
				p.Close()
				if err := <-p.done; err != nil || p.take() != nil {
					t.Errorf("the end of the pipe wrote rows, or failed: %v", err)
				}
			})
		})
	}
}

func TestPipeThatNeverPausesIsWrittenInBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, written := importPipe(t.Context(), t, nil), 0
		fmt.Fprint(p, pipeHeader)
		for sent := range 3000 {
			fmt.Fprintf(p, "S%d,2024,%d\n", sent%7, sent)
			time.Sleep(time.Millisecond)
			if written += len(p.take()); sent-written > 500 {
				t.Fatalf("%d of %d rows are written", written, sent)
			}
		}
		p.Close()
		if err := <-p.done; err != nil || written+len(p.take()) != 3000 || p.puts > 12 {
			t.Errorf("%d writes, %v", p.puts, err)
		}
	})
}

func TestIdlePipeDoesNotHideTheEndOfItsImport(t *testing.T) {
	for input, want := range map[string]error{
		pipeHeader + "rejected,2024,1\n":  errSink,
		strings.Repeat("no,such\n", 9000): dataset.ErrHeader,
		pipeHeader + "X,2024,1\n":         context.DeadlineExceeded,
		"":                                context.DeadlineExceeded,
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			p := importPipe(ctx, t, nil)
			fmt.Fprint(p, input)
			if err := <-p.done; !errors.Is(err, want) {
				t.Errorf("%q: %v, want %v", input, err, want)
			}
		})
	}
}
