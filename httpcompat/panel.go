package httpcompat

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// servePanel is POST /api/v2/panel. Options.QueryTimeout does not apply: the cost limit bounds a
// panel.
func servePanel(r *request) (response, error) {
	asked, err := r.decoder.Panel(r.body())
	if err != nil {
		return response{}, err
	}
	q := &asked.Panel
	r.asked = new(*q)
	if err := r.backend.permit(r.context(), protocol.OpPanel, q); err != nil { // so that a forbidden panel is never queued
		return response{}, err
	}
	if err := convertBounds(r.context(), r, protocol.OpPanel, q, r.decoder.Bounds()); err != nil {
		return response{}, err
	}
	p := &panelFrames{joinsDays: asked.Join.Days, frames: make(chan *dataframe.Frame), taken: make(chan struct{}, 1)}
	res, err := serveDownload(r, func(d *download) (uint64, error) {
		ctx, cancel := context.WithCancel(r.context())
		go p.compute(ctx, r.env, r.backend.detach(), r.origin(r.env.workers.Cold, connOf(r.http)), q)
		d.frames = p.next
		d.stop = func() {
			cancel()
			for range p.frames { // until the computation has ended
			}
		}
		first, err := p.first(r.Gone)
		if err != nil {
			return 0, err
		}
		d.page = d.encoder.Append(d.encoder.Begin(nil, first), first)
		return p.applied, nil
	})
	if err == nil && len(p.renamed) > 0 {
		res.headers = append(res.headers, headerField{headerRenamed, render.RenamedForHeader(p.renamed)})
	}
	if err != nil || !q.Notices {
		return res, err
	}
	return withPanelNotices(r, res, asked, p)
}

// panelFrames hands the batches of a panel from the goroutine that computes them to the one that
// writes the response. The first waits while the second has a frame.
type panelFrames struct {
	joinsDays bool // see dataframe.OfPanel

	frames  chan *dataframe.Frame // closed at the end
	taken   chan struct{}         // the last frame is no longer in use
	applied uint64                // set before each frame
	notices []protocol.Notice     // of the latest frame
	renamed []protocol.Renamed    // of the latest frame; all frames have the same
	last    bool                  // no frame follows the latest
	err     error                 // set before frames is closed; io.EOF after the last batch
}

func (p *panelFrames) compute(ctx context.Context, env *environment, backend operation.Caller, from running.Origin, q *protocol.Panel) {
	defer close(p.frames)
	defer func() {
		if v := recover(); v != nil {
			env.lines.Panic("http panel", v)
			p.err = protocol.Errorf(protocol.CodeInternal, "the panel failed; see the server log")
		}
	}()
	var batch protocol.PanelBatch
	frameOf, end := dataframe.OfPanel(q, p.joinsDays), io.ErrUnexpectedEOF
	err := computePiece(ctx, from, func(query *running.Query) error {
		_, err := backend.Call(query, operation.Call{Op: protocol.OpPanel, Request: q, Response: &batch, Each: func() error {
			f, err := frameOf(&batch)
			if err = cmp.Or(err, env.memory.roomFor(&batch, formCSV)); err != nil {
				return err
			}
			p.notices, p.renamed, p.last = slices.Clone(batch.Notices), slices.Clone(batch.Renamed), !batch.More
			if p.applied = batch.Applied; !batch.More {
				end = io.EOF
			}
			query.Idle(func() {
				p.frames <- f
				select {
				case <-p.taken:
				case <-ctx.Done(): // not the query's end, at which the frame may be in use
				}
			})
			return query.Err()
		}})
		return err
	})
	p.err = cmp.Or(err, end)
}

// first waits for the first frame, unless the client disconnects.
func (p *panelFrames) first(gone func() bool) (*dataframe.Frame, error) {
	for !gone() {
		select {
		case f, ok := <-p.frames:
			if !ok {
				return nil, p.err
			}
			return f, nil
		case <-time.After(pieceTime):
		}
	}
	return nil, protocol.Errorf(protocol.CodeDeadline, "the panel was canceled: its client no longer waits for it")
}

// next releases the previous frame and returns the next one, or io.EOF.
func (p *panelFrames) next(context.Context) (*dataframe.Frame, error) {
	select {
	case p.taken <- struct{}{}:
	default: // the computation has ended
	}
	if f, ok := <-p.frames; ok {
		return f, nil
	}
	return nil, p.err
}
