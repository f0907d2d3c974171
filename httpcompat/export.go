package httpcompat

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/internal/data/export"
	"github.com/kamaitachi/kamaitachi/internal/data/tableref"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// exportPause is the time between two attempts to read a page that is rejected for overload,
	// and exportPatience the time after which the export ends instead.
	exportPause    = 20 * time.Millisecond
	exportPatience = 30 * time.Second
	// The pages of all exports together take at most 1/exportShare of Options.Memory.
	exportShare = 4
)

// serveExport is GET /api/v2/export: the reports of a table as a stream.
func serveExport(r *request) (response, error) {
	var bounds decode.Bounds
	o, err := exportOptions(r.args(), r.route.mode, &bounds)
	if err != nil {
		return response{}, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	var c protocol.Catalog
	if err := r.backend.Catalog(ctx, &c); err != nil {
		return response{}, err
	}
	table := tableref.Find(byname.Portable(c.Tables), o.As)
	if table == nil {
		return response{}, protocol.Errorf(protocol.CodeNotFound, "unknown table %.80q", o.As)
	}
	scope := protocol.Period{View: protocol.View{Table: o.As}, Subjects: o.Subjects, Range: o.Range}
	if err := convertBounds(ctx, r, protocol.OpPeriod, &scope, &bounds); err != nil {
		return response{}, err
	}
	o.Table, o.Described, o.Range = *table, r.form == formArrow, scope.Range
	scope.IDs, scope.KnownAt, r.fetched = o.IDs, o.KnownAt, &scope
	o.AsFiled, o.PageBytes = true, r.env.options.Memory.Size()/exportShare/maxExports
	reader := &exportReader{backend: r.backend.detach(), timeout: r.env.options.QueryTimeout, origin: r.origin(r.env.workers.Cold, connOf(r.http))}
	var renamed []protocol.Renamed
	res, err := serveDownload(r, func(d *download) (uint64, error) {
		x, err := export.Open(r.env.base, reader, o)
		if err != nil {
			return 0, err
		}
		d.frames, d.page = x.Next, d.encoder.Begin(nil, x.Columns())
		err = d.appendPage()
		reader.patient, renamed = true, x.Renamed
		return x.Applied, err
	})
	if err == nil && len(renamed) > 0 {
		res.headers = append(res.headers, headerField{headerRenamed, render.RenamedForHeader(renamed)})
	}
	return res, err
}

// exportOptions reads the query parameters.
func exportOptions(args *fasthttp.Args, mode decode.Mode, bounds *decode.Bounds) (o export.Options, err error) {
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
		As: cmp.Or(string(args.Peek("table")), "1")}
	if args.Has("subjects") && len(o.Subjects) == 0 {
		return o, decode.FieldError("subjects", "the list is empty, and so selects no subject")
	}
	if args.Has("report_type") && len(o.ReportTypes) == 0 {
		return o, decode.FieldError("report_type", "the list is empty, and so selects no report type")
	}
	var known decode.Bound
	for _, at := range []struct {
		name  string
		into  *protocol.Instant
		of    func(times.Span) int64
		bound *decode.Bound
	}{
		{"from", &o.Range.From, times.Span.Lower, &bounds.From},
		{"to", &o.Range.To, times.Span.Upper, &bounds.To},
		{"known_at", &o.KnownAt, times.Span.Upper, &known},
	} {
		if text := string(args.Peek(at.name)); text != "" {
			span, err := times.Parse(text)
			if err != nil {
				return o, decode.FieldError(at.name, "%.40q: %v", text, err)
			}
			*at.into, *at.bound = protocol.At(at.of(span)), mode.BoundOf(text, span.Date())
		}
	}
	o.KnownAt = mode.Reaching(o.KnownAt, known.Value.Offset)
	superseded := string(args.Peek("superseded"))
	if superseded != "" && superseded != "true" && superseded != "false" {
		return o, decode.FieldError("superseded", "%.40q is neither true nor false", superseded)
	}
	o.Latest = superseded == "false"
	return o, nil
}

// exportReader asks the backend for the pages of an export, each as a request of its own that a
// worker computes.
type exportReader struct {
	backend *access
	timeout time.Duration // of a page; 0 = none
	origin  running.Origin
	patient bool // the response has begun, so a page that is rejected for overload waits
}

func (e *exportReader) Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return e.ask(ctx, func(ctx context.Context) error { return e.backend.Subjects(ctx, q, l) })
}

func (e *exportReader) Query(ctx context.Context, q protocol.Query, result *protocol.Result) error {
	return e.ask(ctx, func(ctx context.Context) error { return e.backend.Query(ctx, q, result) })
}

func (e *exportReader) ask(ctx context.Context, query func(context.Context) error) (err error) {
	if e.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.timeout)
		defer cancel()
	}
	compute := computePiece
	if e.patient {
		compute = computeLaterPiece
	}
	for began := time.Now(); ; {
		err = compute(ctx, e.origin, func(q *running.Query) error { return query(q) })
		if !e.patient || time.Since(began) >= exportPatience ||
			!errors.Is(err, protocol.ErrOverloaded) || e.origin.Peer.Gone() || pause.For(ctx, exportPause) != nil {
			return err
		}
	}
}
