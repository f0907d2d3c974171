package jetstream

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/internal/base/pause"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// retryEvery is the pause between two attempts to append a record.
const retryEvery = 50 * time.Millisecond

// errUnsent marks an attempt that reached no stream.
var errUnsent = errors.New("the stream is unreachable")

// Append implements stream.Driver. All attempts have the same message id, so JetStream stores the
// record once and responds to a repeat with its sequence.
func (d *Driver) Append(ctx context.Context, data []byte) (uint64, error) {
	id, deadline := js.WithMsgID(rand.Text()), time.Now().Add(d.o.Timeout)
	var uncertain error // of an attempt that may have stored the record
	for {
		first := d.current().space.first
		sequence, err := d.publish(ctx, data, id)
		if err == nil {
			return sequence, nil
		}
		final := rejected(err)
		if code := lacksRoom(err); code != 0 {
			d.overflowed(ctx, code, first, len(data))
			final, err = true, errFull(code)
		}
		if !final && !errors.Is(err, errUnsent) {
			uncertain = err
		}
		if !final && time.Now().Before(deadline) && pause.For(ctx, retryEvery) == nil {
			continue
		}
		if uncertain != nil {
			return 0, d.explain(fmt.Errorf("JetStream did not acknowledge the record: %w", uncertain))
		}
		return 0, fmt.Errorf("%w: %w", stream.ErrNotStored, err)
	}
}

// rejected reports whether a record was turned down before it was replicated, for a lasting reason.
func rejected(err error) bool {
	e, ok := errors.AsType[*js.APIError](err)
	if !ok {
		return errors.Is(err, nats.ErrMaxPayload)
	}
	return e.Code == http.StatusBadRequest
}

// publish makes one attempt to append a record, and notifies the readers of its success.
func (d *Driver) publish(ctx context.Context, data []byte, option js.PublishOpt) (uint64, error) {
	api, err := d.connect()
	if err == nil && d.current().subject == "" {
		_, err = d.describe(ctx)
	}
	if err != nil {
		return 0, fmt.Errorf("%w: %w", errUnsent, err)
	}
	subject := d.current().subject
	ctx, cancel := d.request(ctx)
	defer cancel()
	ack, err := api.Publish(ctx, subject, data, option, js.WithRetryAttempts(0))
	if errors.Is(err, js.ErrNoStreamResponse) || errors.Is(err, nats.ErrReconnectBufExceeded) {
		return 0, fmt.Errorf("%w: %w", errUnsent, err)
	}
	if err != nil {
		return 0, err
	}
	d.update(func(v *view) { v.known = max(v.known, ack.Sequence) })
	_ = api.Conn().Publish(subject+notifySuffix, strconv.AppendUint(nil, ack.Sequence, 10)) // readers also poll
	return ack.Sequence, nil
}
