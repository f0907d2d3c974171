package httpcompat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const exportPath = "/api/v1/export"

const (
	// maxExports is the number of exports that may be under way: each holds a page in memory.
	maxExports = 4
	// exportPiece is how many bytes a client must take within Options.WriteTimeout.
	exportPiece = 64 << 10
	// exportPause is the time between two attempts to get a worker for the next page.
	exportPause = 20 * time.Millisecond
)

// exportFormats are the values of the parameter format, which counts instead of Accept.
var exportFormats = map[string]form{"csv": formCSV, "ndjson": formNDJSON, "arrow": formArrow}

// export is GET /api/v1/export: the reports of a table as a stream. Its first page is read before
// anything is answered, so that most errors are told as those of other requests.
func (e *exchange) export() error {
	form, err := e.exportForm()
	if err != nil {
		return err
	}
	reader := &exportReader{h: e.h, backend: e.backend(), origin: e.streamOrigin(e.h.workers.Cold)}
	o, err := e.exportOptions(form == formArrow)
	if err != nil {
		return err
	}
	s, err := e.newExportStream(form)
	if err != nil {
		return err
	}
	x, err := export.Open(e.h.base, reader, o)
	if err == nil {
		s.next, s.text = x.Next, s.encoder.Begin(nil, x.Columns())
		err = s.advance()
	}
	if err != nil {
		_ = s.Close() // returns nil
		return err
	}
	reader.later()
	e.sendExport(s, form, x.Applied)
	return nil
}

// newExportStream returns a stream without frames, which counts as an export until it is closed.
func (e *exchange) newExportStream(form form) (*exportStream, error) {
	select {
	case e.h.exports <- struct{}{}:
	default:
		return nil, protocol.Errorf(protocol.CodeOverloaded, "%d exports are in progress; try again later", maxExports)
	}
	return &exportStream{h: e.h, conn: connOf(e.http), id: string(e.id), encoder: forms[form].encoder(), stop: func() {}}, nil
}

// sendExport makes a stream the response.
func (e *exchange) sendExport(s *exportStream, form form, applied uint64) {
	e.showApplied(applied)
	h := e.header()
	h.SetContentType(forms[form].content)
	h.Set(fasthttp.HeaderContentDisposition, "attachment") // a browser is to save it
	e.out, e.stream = e.out[:0], s
}

// exportForm returns the form that the parameter format names, or else the client likes best.
func (e *exchange) exportForm() (form, error) {
	e.vary()
	if name := string(e.http.QueryArgs().Peek("format")); name != "" {
		f, ok := exportFormats[name]
		if !ok {
			return 0, decode.FieldError("format", "%.40q is not known; expected csv, ndjson or arrow", name)
		}
		return f, nil
	}
	f, ok := e.chosenForm(formCSV)
	if !ok {
		return 0, errForm(formCSV)
	}
	return f, nil
}

// exportOptions reads the query parameters.
func (e *exchange) exportOptions(described bool) (o export.Options, err error) {
	args := e.http.QueryArgs()
	list := func(name string) (items []string) {
		for _, value := range args.PeekMulti(name) {
			for item := range strings.SplitSeq(string(value), ",") {
				if item = strings.TrimSpace(item); item != "" {
					items = append(items, item)
				}
			}
		}
		return items
	}
	o = export.Options{IDs: list("ids"), Subjects: list("subjects"), Topic: string(args.Peek("topic")), ReportTypes: list("report_type"),
		Described: described}
	if e.isV2() && args.Has("subjects") && len(o.Subjects) == 0 {
		return o, decode.FieldError("subjects", "the list is empty, and so selects no subject")
	}
	for _, at := range []struct {
		name string
		into *protocol.Instant
		of   func(times.Span) int64
	}{{"from", &o.Range.From, times.Span.Lower}, {"to", &o.Range.To, times.Span.Upper}, {"known_at", &o.KnownAt, times.Span.Upper}} {
		if text := string(args.Peek(at.name)); text != "" {
			span, err := times.Parse(text)
			if err != nil {
				return o, decode.FieldError(at.name, "%.40q: %v", text, err)
			}
			*at.into = protocol.At(at.of(span))
		}
	}
	switch text := string(args.Peek("superseded")); text {
	case "", "true":
	case "false":
		o.Latest = true
	default:
		return o, decode.FieldError("superseded", "%.40q is neither true nor false", text)
	}
	o.Table, o.As, err = e.exportedTable(string(args.Peek("table")))
	return o, err
}

// exportedTable returns a table by name or number, and the name by which queries are to ask for it:
// that of the request, by which rights count too.
func (e *exchange) exportedTable(name string) (t protocol.Table, as string, err error) {
	if name == "" {
		name = "1"
	}
	ctx, cancel := e.querying()
	defer cancel()
	var c protocol.Catalog
	if err := e.backend().Catalog(ctx, &c); err != nil {
		return t, "", err
	}
	for _, t := range c.Tables {
		if t.Name == name || fmt.Sprint(t.Number) == name {
			return *t, name, nil
		}
	}
	return t, "", protocol.Errorf(protocol.CodeNotFound, "unknown table %.80q", name)
}

// exportReader asks the backend for the pages of an export, each as a request of its own that a
// worker computes.
type exportReader struct {
	h       *Handler
	backend Queries // first as the user may use it
	origin  running.Origin
	patient bool
}

// later is called before the request ends whose rights were looked at. What follows is of the same
// table. A page that is rejected for overload waits from then on.
func (e *exportReader) later() { e.backend, e.patient = e.h.backend, true }

func (e *exportReader) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return e.ask(ctx, func(ctx context.Context) error { return e.backend.Subjects(ctx, q, l) })
}

func (e *exportReader) Query(ctx context.Context, q protocol.Query, result *protocol.Result) error {
	return e.ask(ctx, func(ctx context.Context) error { return e.backend.Query(ctx, q, result) })
}

func (e *exportReader) ask(ctx context.Context, query func(context.Context) error) (err error) {
	if limit := e.h.options.QueryTimeout; limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	for {
		err = onWorker(e.origin.Worker, func() error {
			return asQuery(ctx, e.origin, func(q *running.Query) error { return query(q) })
		})
		if !e.patient || !errors.Is(err, protocol.ErrOverloaded) || e.origin.Peer.Gone() || pause.For(ctx, exportPause) != nil {
			return err
		}
	}
}

// exportStream is the body of an answer. It has one page in memory, and reads the next one when the
// client has taken that.
type exportStream struct {
	h       *Handler
	conn    *conn // nil = deadlines are not ours
	id      string
	next    func(context.Context) (*dataframe.Frame, error) // io.EOF at the end
	stop    func()                                          // ends what computes the frames
	encoder dataframe.Encoder
	text    []byte // that was not taken yet
	page    []byte // the memory of text
	over    bool
	closed  sync.Once
}

var _ fasthttp.BodyWriterTo = (*exportStream)(nil)

// advance appends the next page, or the end.
func (e *exportStream) advance() error {
	f, err := e.next(e.h.base)
	switch {
	case err == io.EOF: // the error of a lost connection may wrap it
		e.over = true
		e.text = e.encoder.End(e.text)
	case err != nil:
		return err
	default:
		e.text = e.encoder.Append(e.text, f)
	}
	e.page = e.text
	return nil
}

// SupportsBodyWriteTo implements fasthttp.BodyWriterTo.
func (e *exportStream) SupportsBodyWriteTo() bool { return true }

// WriteTo writes the whole stream. After an error the connection closes without the end of the
// body, so that no client takes a part for the whole.
func (e *exportStream) WriteTo(w io.Writer) (n int64, err error) {
	defer e.conn.holdPiece(0)
	for {
		e.conn.holdPiece(len(e.text))
		for len(e.text) > 0 {
			if e.conn != nil {
				if err := e.conn.SetWriteDeadline(time.Now().Add(e.h.options.WriteTimeout)); err != nil {
					return n, err
				}
			}
			wrote, err := w.Write(e.text[:min(len(e.text), exportPiece)])
			e.text = e.text[wrote:]
			if n += int64(wrote); err != nil {
				return n, err
			}
		}
		if e.over {
			return n, nil
		}
		e.text = e.page[:0]
		if err := e.advance(); err != nil {
			e.h.options.Logger.Warn("an export ended early", slog.String("request_id", e.id), slog.Any("error", err))
			return n, err
		}
	}
}

// Read is for servers that do not call WriteTo.
func (e *exportStream) Read(b []byte) (n int, err error) {
	for len(e.text) == 0 {
		if e.over {
			return 0, io.EOF
		}
		e.text = e.page[:0]
		if err := e.advance(); err != nil {
			return 0, err
		}
	}
	n = copy(b, e.text)
	e.text = e.text[n:]
	return n, nil
}

// Close makes room for another export.
func (e *exportStream) Close() error {
	e.closed.Do(func() {
		e.stop()
		<-e.h.exports
	})
	return nil
}
