package gateway

import (
	"log/slog"
	"maps"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/wire"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// panicking is a wire.Keeper whose request cannot be logged.
type panicking struct{}

func (panicking) Request() (protocol.RequestHeader, []byte) { panic("on purpose") }

func TestPanicWhileRepliesArePassedOnAnswersARequestThatHasNoReplyYet(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	f := newFront(&Gateway{o: Options{Logger: log, Limits: wire.Limits{MaxInFlight: 4, MaxInFlightTotal: 4},
		Observe: reqtrace.New(reqtrace.Options{Logger: log, Limits: reqtrace.Limits{Large: 500}})}})
	client := f.Detach(t.Context())
	var calls []*call
	for id := range uint64(3) {
		token, err := f.Admit(client.Conn, 10)
		if err != nil {
			t.Fatal(err)
		}
		calls = append(calls, f.newCall(client.Conn, token, &protocol.RequestHeader{ID: id + 1, Op: protocol.OpSnapshot}, nil))
	}
	calls[0].Reply.Code = protocol.CodeNotMaster
	calls[1].Reply.Payload, calls[1].token.Of = make([]byte, 500), panicking{}
	if !pass(calls...) {
		t.Error("the connection is not woken")
	}
	got := map[uint64]protocol.Code{}
	for left := client.Left(); len(left) > 0; {
		size, _ := protocol.FrameSize(left, len(left))
		h, _, err := protocol.DecodeReply(left[protocol.FramePrefix:][:size])
		if err != nil {
			t.Fatal(err)
		}
		got[h.ID], left = h.Code, left[protocol.FramePrefix+size:]
	}
	if want := (map[uint64]protocol.Code{1: protocol.CodeUnavailable, 2: protocol.CodeInternal}); !maps.Equal(got, want) || client.InFlight() != 0 {
		t.Errorf("the replies are %v, want %v; %d requests are in flight", got, want, client.InFlight())
	}
}
