package wire

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// paneling is a service whose panels a test computes. send sends a batch of 768 KiB.
type paneling struct {
	echoing
	compute func(ctx context.Context, c *Conn, send func(more bool) error) error
}

func (*paneling) Speaks(op protocol.Op) bool { return op == protocol.OpPing || op == protocol.OpPanel }

func (*paneling) Unrestricted() auth.Source { return nil }

func (p *paneling) ServePanel(ctx context.Context, c *Conn, _ *protocol.RequestHeader, call operation.Call, send func(context.Context) error) error {
	b := call.Response.(*protocol.PanelBatch)
	b.Keys, b.Subjects, b.Times = []string{"a"}, make([]uint32, protocol.MaxBatchRows), make([]int64, protocol.MaxBatchRows)
	return p.compute(ctx, c, func(more bool) error {
		b.More, b.Done = more, b.Done+1
		return send(ctx)
	})
}

func listenForPanels(t *testing.T, limits Limits, compute func(context.Context, *Conn, func(bool) error) error) *echoing {
	t.Parallel()
	s := &paneling{compute: compute}
	s.Listener = New(s, Options{Listen: "127.0.0.1:0", Limits: limits, Logger: slog.New(slog.DiscardHandler)})
	runForTest(t, s.Listener)
	return &s.echoing
}

// readPanel calls each after every batch, and returns their number and the error that ends them.
func readPanel(t *testing.T, s *echoing, each func()) (batches int, _ error) {
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{s.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	for b, err := range c.Panel(t.Context(), &protocol.Panel{}) {
		if err != nil {
			return batches, err
		}
		if batches++; b.Done != batches {
			t.Fatalf("batch %d is in place of %d", b.Done, batches)
		}
		each()
	}
	return batches, nil
}

func TestAStalledReaderHoldsOneBatchAndNotForEver(t *testing.T) {
	ended := make(chan error, 1)
	s := listenForPanels(t, Limits{IdleTimeout: 2 * time.Second}, func(_ context.Context, c *Conn, send func(bool) error) (err error) {
		for err == nil && c.Unsent() < 2<<20 {
			err = send(true)
		}
		ended <- err
		return err
	})
	connect(t, s).send(protocol.OpPanel, &protocol.Panel{})
	if err := <-ended; !errors.Is(err, protocol.ErrDeadline) {
		t.Errorf("the panel ends with %v", err)
	}
}

func TestAPanelOutlastsTheDefaultDeadlineWithHeartbeats(t *testing.T) {
	started, heard := make(chan struct{}, 2), make(chan struct{})
	s := listenForPanels(t, Limits{MaxWait: time.Nanosecond}, func(ctx context.Context, _ *Conn, send func(bool) error) error {
		started <- struct{}{}
		select {
		case <-heard:
		case <-ctx.Done():
		}
		return errors.Join(send(true), send(false))
	})
	go func() {
		defer close(heard)
		<-started // the SDK's panel is the older one, and gets its heartbeat first
		a := connect(t, s)
		a.send(protocol.OpPanel, &protocol.Panel{})
		if _, payload := a.read(); string(payload) != "\x91\x01" {
			t.Errorf("the heartbeat is %q", payload)
		}
	}()
	if batches, err := readPanel(t, s, func() {}); batches != 2 || err != nil {
		t.Errorf("%d batches, %v", batches, err)
	}
}

func TestABrokenPanelIsAnErrorAndIsNotRetried(t *testing.T) {
	for want, end := range map[error]func(*Conn) error{
		protocol.ErrUnavailable: func(*Conn) error { return ErrDraining },
		protocol.ErrInternal:    func(*Conn) error { return nil },
		client.ErrConnLost:      func(c *Conn) error { c.Abort(); <-c.Context().Done(); return nil },
	} {
		t.Run(want.Error(), func(t *testing.T) {
			var attempts atomic.Int32
			read := make(chan struct{}, 1)
			s := listenForPanels(t, Limits{}, func(_ context.Context, c *Conn, send func(bool) error) error {
				if attempts.Add(1) == 1 || send(true) != nil {
					return ErrDraining // retried, since there was no batch
				}
				<-read
				return end(c)
			})
			if batches, err := readPanel(t, s, func() { read <- struct{}{} }); batches != 1 || !errors.Is(err, want) || attempts.Load() != 2 {
				t.Errorf("%d batches in %d attempts, %v", batches, attempts.Load(), err)
			}
		})
	}
}

func TestAJoinHasTheRowsThatItAnnounces(t *testing.T) {
	a := connect(t, listenForPanels(t, Limits{}, nil))
	for total, want := range map[int]protocol.Code{-1: protocol.CodeBadRequest, 1: protocol.CodeBadRequest, protocol.MaxPanelRows + 1: protocol.CodeTooLarge} {
		a.send(protocol.OpPanel, &protocol.Panel{RowSubjects: []string{"a", "b"}, RowTimes: []int64{1, 2}, TotalRows: total})
		h, _ := a.read()
		for h.Code == protocol.CodeOK { // a heartbeat
			h, _ = a.read()
		}
		if h.Code != want {
			t.Errorf("total_rows %d: %s", total, h.Code)
		}
	}
}

func TestAnOlderNodeRejectsPanels(t *testing.T) {
	if _, err := readPanel(t, listen(t, Limits{}), nil); !errors.Is(err, protocol.ErrUnsupported) || !strings.Contains(err.Error(), "upgrade it") {
		t.Error(err)
	}
}

func TestAJoinThatCanNeverFitIsTooLarge(t *testing.T) {
	for name, limits := range map[string]Limits{
		"bytes":  {MaxRequest: 64 << 10, MaxInFlightBytes: 512 << 10},
		"frames": {MaxRequest: 64 << 10, MaxInFlight: 4},
	} {
		t.Run(name, func(t *testing.T) {
			s := listenForPanels(t, limits, func(_ context.Context, _ *Conn, send func(bool) error) error { return send(false) })
			c, err := client.Connect(t.Context(), client.Options{Addresses: []string{s.Addr().String()}})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			join := func(rows int) (last error) {
				q := &protocol.Panel{RowSubjects: slices.Repeat([]string{"33:00000001"}, rows), RowTimes: make([]int64, rows)}
				for _, err := range c.Panel(t.Context(), q) {
					last = err
				}
				return last
			}
			if err := join(5_000); err != nil {
				t.Errorf("a part of the join: %v", err)
			}
			if err := join(100_000); !errors.Is(err, protocol.ErrTooLarge) || !strings.Contains(err.Error(), "split it") {
				t.Errorf("the whole join: %v", err)
			}
		})
	}
}

func TestOnlyWhatOthersCrowdOutIsOverload(t *testing.T) {
	m := netloop.NewMemory(1 << 20)
	m.Add(600 << 10)
	for bytes, want := range map[int]error{600 << 10: protocol.ErrOverloaded, 2 << 20: protocol.ErrTooLarge} {
		if err := overloaded(m.Room(bytes)); !errors.Is(err, want) {
			t.Errorf("%d bytes: %v, want %v", bytes, err, want)
		}
	}
}
