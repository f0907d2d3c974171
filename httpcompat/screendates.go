package httpcompat

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const (
	// maxPassed bounds what one request to a node sends before its piece ends, in bytes.
	maxPassed = 1 << 20
	// maxWholeDates bounds a response that cannot be sent in pieces, in bytes.
	maxWholeDates = protocol.DefaultMaxReply
	// maxKeptDate is the maximum number of rows of a date whose memory is kept for the next date.
	maxKeptDate = 1_000
)

// errPiece ends a piece of an answer.
var errPiece = errors.New("the response continues")

// screenAtDates serves a screen at a list of dates. On a connection of fasthttp, the dates after
// the first piece are a stream.
func screenAtDates(r *request, q *protocol.Backtest) (res response, err error) {
	if r.form != formJSON {
		return response{}, errRows
	}
	ctx, cancel := r.readContext()
	defer cancel()
	m := &moreDates{env: r.env, backend: r.backend.detach(), q: *q}
	start := opening[r.route.envelope]
	text := []byte(start + `"data":[`)
	for len(m.q.Dates) > 0 && res.stream == nil {
		if text, err = m.appendPiece(ctx, text, nil); err != nil {
			return response{}, err
		}
		if len(m.q.Dates) > 0 && connOf(r.http) != nil {
			if err := m.outlive(r); err != nil {
				return response{}, err
			}
			res.stream = newStream(r, text, m)
		} else if len(text) > maxWholeDates {
			return response{}, protocol.Errorf(protocol.CodeTooLarge, "the response exceeds %d bytes; request fewer dates, "+
				"rows or columns", maxWholeDates)
		}
	}
	if res.stream == nil {
		res.text = append(text[len(start):], ']')
	}
	res.applied = protocol.Some(m.applied)
	return res, nil
}

// moreDates is the source of the dates of a screen that are not rendered yet.
type moreDates struct {
	env     *environment
	backend *access
	last    *running.Query // of the previous piece
	origin  running.Origin
	q       protocol.Backtest
	r       protocol.ScreenResult
	any     bool      // a date was rendered
	applied uint64    // index of the first date
	until   time.Time // zero = it may take any time
	over    bool      // the last piece was returned
}

// outlive prepares the remaining dates to be computed after the request has ended.
func (m *moreDates) outlive(r *request) error {
	var own protocol.Backtest // the strings of m.q borrow from the request
	if err := own.Decode(m.q.AppendTo(nil)); err != nil {
		return err
	}
	m.q, m.last, m.origin = own, r.running, r.origin(m.env.workers.Warm, connOf(r.http))
	if limit := m.env.options.QueryTimeout; limit > 0 {
		m.until = r.start.Add(limit)
	}
	return nil
}

// appendPiece appends the next dates. If send is not nil, it gets slow dates without ending the
// request to a node, which so stays one query there.
func (m *moreDates) appendPiece(ctx context.Context, dst []byte, send func([]byte) error) ([]byte, error) {
	began, start, q, done, passed := time.Now(), len(dst), m.q, 0, 0
	err := m.backend.Backtest(ctx, &q, &m.r, func() error {
		if err := m.env.memory.expect(running.From(ctx), &m.r, formJSON); err != nil {
			return err
		}
		if m.any {
			dst = append(dst, ',')
		} else {
			m.any, m.applied = true, m.r.Applied
		}
		dst = render.AppendDay(append(dst, `{"at":`...), protocol.At(q.Dates[done]))
		dst = render.AppendRenamed(render.AppendScreen(append(dst, ','), &m.r, q.TopPer.By != ""), m.r.Renamed)
		if q.Notices {
			dst = render.AppendNotices(dst, m.r.Notices)
		}
		dst = append(dst, '}')
		done++
		full := len(dst)-start >= pieceBytes
		if done == len(q.Dates) || !full && time.Since(began) < pieceTime {
			return nil
		}
		if passed += len(dst); full || send == nil || passed > maxPassed {
			return errPiece
		}
		err := send(dst)
		began, start, dst = time.Now(), 0, dst[:0]
		if err != nil {
			return errPiece // the stream ends with the error
		}
		return nil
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

// next implements source. An error after the first piece follows the data, in the field error.
func (m *moreDates) next(send func([]byte) error) (text []byte, _ error) {
	if m.over {
		return nil, io.EOF
	}
	if m.origin.Worker != nil {
		send = nil // a worker must not wait for the client
	}
	ctx, cancel := m.env.base, func() {}
	if !m.until.IsZero() {
		ctx, cancel = context.WithDeadline(ctx, m.until)
	}
	defer cancel()
	err := computeLaterPiece(ctx, m.origin, func(q *running.Query) (err error) {
		q.Continues(m.last)
		m.last = q
		text, err = m.appendPiece(q, nil, send)
		return err
	})
	if full := m.env.memory.room(len(text)); full != nil {
		text, err = nil, full
	}
	m.over = err != nil || len(m.q.Dates) == 0
	switch {
	case err != nil:
		text = append(render.AppendProblem(append(text, `],"error":{`...), statusOf(protocol.AsError(err).Code), m.errorText(err)), "}}"...)
	case m.over:
		text = append(text, "]}"...)
	}
	return text, nil
}

// Close implements source.
func (*moreDates) Close() error { return nil }

// errorText returns what a client is told of an error.
func (m *moreDates) errorText(err error) string {
	if known := protocol.AsError(err); known.Code != protocol.CodeInternal {
		return strings.ToValidUTF8(known.Error(), "?")
	}
	m.env.options.Logger.Error("a screen at many dates failed", "error", err)
	return "internal error; see the server log"
}
