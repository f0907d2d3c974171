package jetstream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	js "github.com/nats-io/nats.go/jetstream"

	"github.com/kamaitachi/kamaitachi/server/stream"
)

const (
	// maxWindow bounds the records that are fetched at once. Four of 8 MB stay below the 64 MB that
	// a server buffers for a client.
	maxWindow = 4
	// pollEvery is how long an idle reader trusts the notifications.
	pollEvery = time.Second
)

var errInterrupted = errors.New("the connection or the leader of the stream has changed")

// Follow implements stream.Driver. It fetches only records that a leader has reported, so that no
// node shows a record that a later Bounds would not include.
func (d *Driver) Follow(ctx context.Context, from uint64, each func(stream.Record) error) error {
	if v := d.current(); v.stream == nil || v.known == 0 {
		if _, _, err := d.Bounds(ctx); err != nil {
			return err
		}
	}
	epoch := d.current().epoch
	for next, window := from, uint64(1); ; {
		changed := d.changed.Changed()
		v := d.current()
		if v.epoch != epoch || v.stream == nil {
			return errInterrupted
		}
		if next > v.known {
			if err := d.idle(ctx, changed); err != nil {
				return err
			}
			continue
		}
		records, err := d.fetch(ctx, &v, next, min(window, v.known-next+1))
		for _, r := range records {
			if err := each(r); err != nil {
				return err
			}
		}
		next, window = next+uint64(len(records)), min(2*window, maxWindow)
		if errors.Is(err, js.ErrMsgNotFound) {
			err = d.explainMissing(ctx, &v, next)
		}
		if err != nil {
			return err
		}
	}
}

// idle waits until the stream may have a new record.
func (d *Driver) idle(ctx context.Context, changed <-chan struct{}) error {
	poll := time.NewTimer(pollEvery)
	defer poll.Stop()
	select {
	case <-changed:
		return nil
	case <-poll.C:
		_, _, err := d.Bounds(ctx)
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// fetch gets records concurrently, and returns those before the first error.
func (d *Driver) fetch(ctx context.Context, v *view, from, count uint64) ([]stream.Record, error) {
	records, errs := make([]stream.Record, count), make([]error, count)
	var fetching sync.WaitGroup
	for i := range records {
		r := &records[i]
		r.Index = from + uint64(i)
		fetching.Go(func() { r.Data, errs[i] = d.get(ctx, v, r.Index) })
	}
	fetching.Wait()
	for i, err := range errs {
		if err != nil {
			return records[:i], fmt.Errorf("get record %d: %w", records[i].Index, err)
		}
	}
	return records, nil
}

// get asks any replica for a record, and then the leader, because a replica may be behind or down.
func (d *Driver) get(ctx context.Context, v *view, sequence uint64) ([]byte, error) {
	direct, cancel := d.request(ctx)
	defer cancel()
	if m, err := v.stream.GetMsg(direct, sequence); err == nil && m.Sequence == sequence {
		return m.Data, nil
	}
	return d.getFromLeader(ctx, v, sequence)
}

// getFromLeader makes the request that the client uses only for streams without direct gets.
func (d *Driver) getFromLeader(ctx context.Context, v *view, sequence uint64) ([]byte, error) {
	ctx, cancel := d.request(ctx)
	defer cancel()
	prefix := js.DefaultAPIPrefix
	if d.o.Domain != "" {
		prefix = "$JS." + d.o.Domain + ".API."
	}
	m, err := v.api.Conn().RequestWithContext(ctx, prefix+"STREAM.MSG.GET."+d.o.Stream, fmt.Appendf(nil, `{"seq":%d}`, sequence))
	if err != nil {
		return nil, d.explain(err)
	}
	var response struct {
		Error   *js.APIError `json:"error"`
		Message struct {
			Sequence uint64 `json:"seq"`
			Data     []byte `json:"data"`
		} `json:"message"`
	}
	switch err := json.Unmarshal(m.Data, &response); {
	case err != nil:
		return nil, err
	case response.Error != nil && response.Error.ErrorCode == js.JSErrCodeMessageNotFound:
		return nil, js.ErrMsgNotFound
	case response.Error != nil:
		return nil, response.Error
	case response.Message.Sequence != sequence:
		return nil, fmt.Errorf("the response has record %d", response.Message.Sequence)
	}
	return response.Message.Data, nil
}

// explainMissing finds out why the leader lacks a record. It returns nil if the record is there
// after all.
func (d *Driver) explainMissing(ctx context.Context, v *view, sequence uint64) error {
	first, last, err := d.Bounds(ctx)
	switch {
	case err != nil:
		return err
	case sequence > last:
		d.update(func(v *view) { v.known = last })
		return fmt.Errorf("record %d was announced, but the stream ends at %d", sequence, last)
	case sequence >= first:
		if _, err := d.getFromLeader(ctx, v, sequence); !errors.Is(err, js.ErrMsgNotFound) {
			return err
		}
	}
	return fmt.Errorf("%w: record %d is gone", stream.ErrTrimmed, sequence)
}
