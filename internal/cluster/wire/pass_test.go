package wire

import (
	"bytes"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pipeline sends n searches with one write.
func (a *asker) pipeline(n int) {
	a.t.Helper()
	var frames []byte
	for range n {
		a.id++
		start := len(frames)
		frames = protocol.BeginRequest(frames, &protocol.RequestHeader{ID: a.id, Op: protocol.OpSearch})
		frames = protocol.FinishFrame(protocol.Empty{}.AppendTo(frames), start)
	}
	if _, err := a.nc.Write(frames); err != nil {
		a.t.Fatal(err)
	}
}

func TestPassAnswersCountsAndFreesEachOfSeveralRequests(t *testing.T) {
	const requests, maxReply = 5, 1 << 20
	for name, third := range map[string]struct {
		code, want protocol.Code
		size       int
	}{
		"all ordinary": {size: 10},
		"a refusal":    {code: protocol.CodeBadRequest, want: protocol.CodeBadRequest, size: 10},
		"a long one":   {size: maxCopied + 1},
		"one too long": {want: protocol.CodeTooLarge, size: maxReply},
	} {
		t.Run(name, func(t *testing.T) {
			s := listen(t, Limits{MaxReply: maxReply})
			a := connect(t, s)
			a.pipeline(requests)
			var c *Conn
			replies, payloads := make([]Passed, requests), map[uint64][]byte{}
			for i := range replies {
				q, code, size := <-s.searches, protocol.CodeOK, 20
				if i == 2 {
					code, size = third.code, third.size
				}
				c, payloads[q.id] = q.c, bytes.Repeat([]byte{byte(i)}, size)
				replies[i] = Passed{Token: q.token, Header: protocol.ReplyHeader{ID: q.id, Code: code}, Payload: payloads[q.id]}
			}
			wait.Until(t, "requests in flight", func() bool { return s.Stats().InFlight == requests })
			if s.Pass(c, replies...) {
				c.Wake()
			}
			for range requests {
				h, payload := a.read()
				want := protocol.CodeOK
				if h.ID == replies[2].Header.ID {
					want = third.want
				}
				if h.Code != want || want != protocol.CodeTooLarge && !bytes.Equal(payload, payloads[h.ID]) {
					t.Errorf("request %d is answered %v, with %d bytes", h.ID, h.Code, len(payload))
				}
				delete(payloads, h.ID)
			}
			timed := uint64(0)
			for outcome := range s.shared.timings[protocol.OpSearch].Load() {
				timed += s.shared.timings[protocol.OpSearch].Load()[outcome].Count()
			}
			if e := s.Server.Stats(); timed != requests || e.InFlight != 0 || e.InFlightBytes != 0 || e.Admitted != requests {
				t.Errorf("%d requests were timed; %+v", timed, e)
			}
		})
	}
}

// A loop adds the requests of a wake-up to the counters at its end.
func TestRequestsOfOneWakeUpKeepToTheLimitOfTheirConnection(t *testing.T) {
	const limit, requests = 3, 10
	s := listen(t, Limits{MaxInFlight: limit})
	a := connect(t, s)
	a.pipeline(requests)
	for range requests - limit {
		if h, _ := a.read(); h.Code != protocol.CodeOverloaded {
			t.Fatalf("answered %v", h.Code)
		}
	}
	if got := s.Stats().InFlight; got != limit || len(s.searches) != limit {
		t.Errorf("%d requests are in flight and %d were admitted, want %d", got, len(s.searches), limit)
	}
}
