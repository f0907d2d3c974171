package bench

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/bench/internal/native"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The first request is answered after all others, which would never happen if one of them waited
// behind it.
func TestOpenLoopsOverHTTPSendNothingBehindALongAnswer(t *testing.T) {
	const requests = 20
	var came, answered atomic.Int64
	others := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if came.Add(1) == 1 {
			<-others
		} else if answered.Add(1) == requests-1 {
			close(others)
		}
		_, _ = io.WriteString(w, `{"status_code":0,"data":[1]}`)
	}))
	defer server.Close()
	r, err := newRun(t.Context(), Load{Scenario: RankingOfMany, Market: market(), Conns: 3, Rate: 10_000, Requests: requests,
		Addresses: []Address{{Scheme: "http", Host: strings.TrimPrefix(server.URL, "http://")}}})
	if err != nil {
		t.Fatal(err)
	}
	defer r.close()
	if err := r.oneByOne(time.Now()); err != nil {
		t.Fatal(err)
	}
	var o Outcome
	if r.complete(&o); o.Requests != requests || o.Failed != 0 || o.Late <= 0 {
		t.Errorf("%d requests, %d failed, at most %v late; want %d and none, and some time", o.Requests, o.Failed, o.Late, requests)
	}
}

func TestRunsWithOneMemoryEncodeInTheSamePlace(t *testing.T) {
	l := Load{Scenario: RankingOfMany, Market: market(), Deck: &Deck{}, Conns: 2, Pipeline: 1, Ready: true, Memory: new(Memory)}
	prepare := func(requests int) (first *byte) {
		l.Requests = requests
		r := &run{load: &l}
		for range l.Conns {
			r.workers = append(r.workers, &worker{source: newSource(&l, &kamaDialect{})})
		}
		r.prepare()
		a, b := r.workers[0].source.batch(1), r.workers[1].source.batch(1)
		if &a[0] == &b[0] {
			t.Fatal("two connections share their requests")
		}
		return &a[0]
	}
	if first, second := prepare(1_000), prepare(900); first != second {
		t.Error("the second run has its requests in new memory")
	}
}

// Decoding allocates, and the page faults that follow count as latency of the server.
func TestOpenLoopsDecodeFewerRepliesThanClosedOnes(t *testing.T) {
	reply := protocol.BeginReply(nil, &protocol.ReplyHeader{ID: native.FirstID})
	reply = protocol.FinishFrame(append(reply, "no result: only decoding finds that out"...), 0)
	for rate, want := range map[float64]int{0: deepCheck, 100: punctualDeepCheck} {
		d := (&Load{Rate: rate}).dialect(Address{Scheme: "kama"})
		d.(*kamaDialect).replies = 1 // the first one is decoded
		n := 1
		for ; n <= 2*want; n++ {
			if _, _, _, err := d.Reply(reply); err != nil {
				break
			}
		}
		if n != want {
			t.Errorf("at a rate of %v one of %d replies is decoded, want one of %d", rate, n, want)
		}
	}
}
