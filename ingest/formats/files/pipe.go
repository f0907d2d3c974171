package files

import (
	"context"
	"errors"
	"io"
	"time"
)

const (
	// pipeChunks is the number of reads by which a pipe is ahead of its consumer.
	pipeChunks = 16
	// Input is flushed once it is maxHold old, and the consumer has waited minWait in all for more.
	// A consumer that hardly waits has a backlog, which large writes clear sooner.
	maxHold = 300 * time.Millisecond
	minWait = 50 * time.Millisecond
)

// pipe reads a stream on another goroutine, so that its consumer can act while no input arrives.
type pipe struct {
	ctx    context.Context
	chunks chan chunk
	free   chan []byte
	flush  func() error // see File.OnWait; may be nil

	onWarning func(text string)
	holding   error // see dataset.Sampled.Hold
	warned    error // the reason in the last warning
	quote     openQuote

	unread []byte
	held   []byte // the buffer that unread points into; nil if it is not one of free
	err    error  // follows unread

	oldest time.Time     // arrival of the first input since the last flush; zero = none
	waited time.Duration // since oldest
}

// chunk is the result of one read.
type chunk struct {
	data []byte
	err  error
}

// newPipe reads r until ctx ends. A read cannot be canceled, so the last read may outlive ctx.
func newPipe(ctx context.Context, r io.Reader) *pipe {
	p := &pipe{ctx: ctx, chunks: make(chan chunk, pipeChunks), free: make(chan []byte, pipeChunks)}
	p.onWarning = func(string) {}
	for range pipeChunks {
		p.free <- make([]byte, headBytes)
	}
	go func() {
		for ctx.Err() == nil {
			select {
			case buffer := <-p.free:
				n, err := r.Read(buffer[:headBytes])
				p.chunks <- chunk{buffer[:n], err}
				if err != nil {
					return
				}
			case <-ctx.Done():
			}
		}
	}()
	return p
}

// receive waits for the next chunk. It returns false if the timeout comes first.
func (p *pipe) receive(timeout <-chan time.Time) (data []byte, ok bool) {
	if p.held != nil {
		p.free <- p.held
		p.held = nil
	}
	var overdue <-chan time.Time
	if len(p.chunks) == 0 {
		overdue = p.quote.overdue()
	}
	select {
	case <-overdue:
		p.quote.warned = true
		p.onWarning(p.quote.warning())
		return p.receive(timeout)
	case c := <-p.chunks:
		p.held, p.err = c.data, c.err
		if p.oldest.IsZero() {
			p.oldest, p.waited = time.Now(), 0
		}
	case <-p.ctx.Done():
		p.err = p.ctx.Err()
	case <-timeout:
		return nil, false
	}
	return p.held, true
}

// gather appends the next chunk to the unread input. It must not be called after Read.
func (p *pipe) gather(timeout <-chan time.Time) bool {
	data, ok := p.receive(timeout)
	p.unread = append(p.unread, data...)
	return ok
}

// Read waits for input, and calls flush when that is due.
func (p *pipe) Read(dst []byte) (int, error) {
	for len(p.unread) == 0 {
		if p.err != nil {
			return 0, p.err
		}
		if p.flush == nil && (p.holding == nil || p.warned != nil) || p.oldest.IsZero() || len(p.chunks) > 0 {
			p.unread, _ = p.receive(nil)
			continue
		}
		began := time.Now()
		data, ok := p.receive(time.After(max(maxHold-began.Sub(p.oldest), minWait-p.waited)))
		p.unread = data
		p.waited += time.Since(began)
		if ok {
			continue
		}
		p.warn()
		if p.flush != nil {
			p.oldest = time.Time{}
			p.err = p.flush()
		}
	}
	n := copy(dst, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}

// warn says why rows are held, once for each reason.
func (p *pipe) warn() {
	if p.holding != nil && !errors.Is(p.holding, p.warned) {
		p.warned = p.holding
		p.onWarning("rows are not written until later lines show how to read them, or the input ends: " + p.warned.Error())
	}
}
