package httpcompat

import (
	"bytes"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// manyDates finds the list or range of dates in the body of a screen, or a saved screen, which may
// have them. It may find one in a text, which does no harm.
var manyDates = regexp.MustCompile(`"at"\s*:\s*(\[|"[^"]*\.\.)|"saved"\s*:`)

// asksManyDates reports whether a request is a back-test.
func asksManyDates(r *fasthttp.Request) bool {
	path, body := r.Header.RequestURI(), r.Body()
	return bytes.HasSuffix(bytes.TrimSuffix(path, []byte("/")), []byte("/api/v1/screen")) && manyDates.Match(body)
}

// An answer is sent when it has so many bytes or took so long, and then goes on.
const (
	pieceBytes = 64 << 10
	pieceTime  = 100 * time.Millisecond
	// maxPassed bounds what one request to a node sends through moreDates.pass.
	maxPassed = 1 << 20
	// maxWholeDates bounds the answer where it cannot be sent in pieces.
	maxWholeDates = protocol.DefaultMaxReply
	// maxKeptDate is the greatest number of rows of a date whose memory is kept for the next one.
	maxKeptDate = 1_000
)

// errPiece ends a piece of an answer.
var errPiece = errors.New("the response continues")

// backtest answers a screen at a list of dates. The connections of fasthttp take what is not
// answered at once in pieces.
func (e *exchange) backtest(q *protocol.Backtest) error {
	if e.form != formJSON {
		return errRows
	}
	if q.KnownAt.Given {
		q.Known = protocol.KnownByDay
	}
	ctx, cancel := e.querying()
	defer cancel()
	m := &moreDates{h: e.h, backend: e.backend(), q: *q, v2: e.isV2()}
	e.out = append(e.out, `"data":[`...)
	pieces := connOf(e.http) != nil
	for len(m.q.Dates) > 0 {
		var err error
		if e.out, err = m.appendPiece(ctx, e.out); err != nil {
			return err
		}
		if pieces && len(m.q.Dates) > 0 {
			return e.leaveRest(ctx, m)
		}
		if len(e.out) > maxWholeDates {
			return protocol.Errorf(protocol.CodeTooLarge, "the response exceeds %d bytes; request fewer dates, "+
				"rows or columns", maxWholeDates)
		}
	}
	e.showDates(m)
	e.out = append(e.out, ']')
	return nil
}

// showDates sets the headers of a back-test.
func (e *exchange) showDates(m *moreDates) {
	e.showApplied(m.applied)
	if m.truncated {
		e.setTruncated(protocol.MaxLimit)
	}
}

// leaveRest leaves the dates that are not answered yet to the connection, with what is.
func (e *exchange) leaveRest(ctx context.Context, m *moreDates) error {
	if err := m.lookAhead(ctx); err != nil {
		return err
	}
	e.showDates(m)
	own := protocol.Backtest{}
	if err := own.Decode(m.q.AppendTo(nil)); err != nil { // the exchange ends before, and with it the texts of the request
		return err
	}
	m.q, m.backend, m.text, m.conn = own, e.h.backend, e.out, connOf(e.http) // the user may ask this, as the first dates have shown
	if e.h.options.QueryTimeout > 0 {
		m.until = e.start.Add(e.h.options.QueryTimeout)
	}
	m.last = e.reading.query
	e.stream, e.out, m.origin = m, nil, e.streamOrigin(e.h.workers.Warm)
	return nil
}

// moreDates is the dates of a back-test that are not answered yet.
type moreDates struct {
	h       *Handler
	backend Queries
	last    *running.Query // of the previous piece
	origin  running.Origin
	q       protocol.Backtest
	r       protocol.ScreenResult
	any     bool      // a date was answered
	applied uint64    // index that the first one shows
	until   time.Time // zero = it may take any time
	conn    *conn     // nil = deadlines are not ours
	text    []byte    // of the answer, that was not taken yet
	over    bool      // text is the end

	// pass sends a piece of slow dates without ending the request to a node, which so stays one
	// query there. It is nil if a worker computes them, which must not wait for the client.
	pass func(text []byte) error

	v2        bool
	truncated bool // the limit -1 cuts a date
}

// appendPiece appends the answers of the next dates.
func (m *moreDates) appendPiece(ctx context.Context, dst []byte) ([]byte, error) {
	began, start, q, done, passed := time.Now(), len(dst), m.q, 0, 0
	err := m.backend.Backtest(ctx, &q, &m.r, func() error {
		if err := m.h.expect(running.From(ctx), &m.r, formJSON); err != nil {
			return err
		}
		if m.any {
			dst = append(dst, ',')
		} else {
			m.any, m.applied = true, m.r.Applied
		}
		m.truncated = m.truncated || exceedsPage(q.Offset, q.Limit, m.r.Kept)
		dst = render.AppendDay(append(dst, `{"at":`...), protocol.At(q.Dates[done]))
		dst = render.AppendScreen(append(dst, ','), &m.r, q.TopPer.By != "")
		if q.Notices {
			dst = render.AppendNotices(dst, m.r.Notices)
		}
		dst = append(dst, '}')
		done++
		full := len(dst)-start >= pieceBytes
		if done == len(q.Dates) || !full && time.Since(began) < pieceTime {
			return nil
		}
		if passed += len(dst); full || m.pass == nil || passed > maxPassed {
			return errPiece
		}
		err := m.pass(dst)
		began, start, dst = time.Now(), 0, dst[:0]
		return err
	})
	m.q.Dates = m.q.Dates[done:]
	if cap(m.r.Rows) > maxKeptDate {
		m.r = protocol.ScreenResult{}
	}
	if errors.Is(err, errPiece) {
		err = nil
	}
	return dst, err
}

var _ fasthttp.BodyWriterTo = (*moreDates)(nil)

// SupportsBodyWriteTo implements fasthttp.BodyWriterTo.
func (m *moreDates) SupportsBodyWriteTo() bool { return true }

// WriteTo writes the whole answer, each piece as soon as it is there.
func (m *moreDates) WriteTo(w io.Writer) (n int64, err error) {
	m.conn.holdPiece(len(m.text))
	defer m.conn.holdPiece(0)
	write := func(text []byte) error {
		for piece := range slices.Chunk(text, pieceBytes) {
			if err == nil && m.conn != nil {
				err = m.conn.SetWriteDeadline(time.Now().Add(m.h.options.WriteTimeout))
			}
			if wrote := 0; err == nil {
				wrote, err = w.Write(piece)
				n += int64(wrote)
			}
		}
		return err
	}
	if m.h.workers.Warm == nil {
		m.pass = func(text []byte) error {
			if write(text) != nil {
				return errPiece // the loop below ends with the error
			}
			return nil
		}
	}
	for more := true; more && write(m.text) == nil; {
		more = m.advance()
	}
	return n, err
}

// Read is for servers that do not call WriteTo.
func (m *moreDates) Read(b []byte) (n int, err error) {
	if len(m.text) == 0 && !m.advance() {
		return 0, io.EOF
	}
	n = copy(b, m.text)
	m.text = m.text[n:]
	return n, nil
}

// advance makes m.text the next piece, and reports whether there is one. An error after the first
// piece is the last element of the answer.
func (m *moreDates) advance() bool {
	if m.over {
		return false
	}
	ctx, cancel := m.h.base, func() {}
	if !m.until.IsZero() {
		ctx, cancel = context.WithDeadline(ctx, m.until)
	}
	defer cancel()
	text := []byte(nil)
	err := onWorker(m.origin.Worker, func() error {
		return asQuery(ctx, m.origin, func(q *running.Query) (err error) {
			q.Continues(m.last)
			m.last = q
			text, err = m.appendPiece(q, nil)
			return err
		})
	})
	m.conn.holdPiece(0)
	if full := m.h.room(len(text)); full != nil {
		text, err = nil, full
	}
	switch m.over = err != nil || len(m.q.Dates) == 0; {
	case err != nil && m.v2:
		text = append(render.AppendProblem(append(text, `],"error":{`...), statusOf(protocol.AsError(err).Code), m.errorText(err)), "}}"...)
	case err != nil:
		text = append(render.AppendField(append(text, ','), `{"error":`, m.errorText(err)), "}]}"...)
	case m.over:
		text = append(text, "]}"...)
	}
	m.text = text
	m.conn.holdPiece(len(text))
	return true
}

// Close implements bodyStream.
func (*moreDates) Close() error { return nil }

// errorText returns what a client is told of an error.
func (m *moreDates) errorText(err error) string {
	if known := protocol.AsError(err); known.Code != protocol.CodeInternal {
		return strings.ToValidUTF8(known.Error(), "?")
	}
	m.h.options.Logger.Error("a screen at many dates failed", "error", err)
	return "internal error; see the server log"
}
