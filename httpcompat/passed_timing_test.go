package httpcompat

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/net/admission"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// printedBackend passes every query on, and has its answer when it is flushed.
type printedBackend struct {
	Backend
	data    []byte
	waiting []Receiver
}

func (p *printedBackend) NewForwarder(any, bool) Forwarder { return p }
func (p *printedBackend) Printers() *admission.Pool        { return nil }

func (p *printedBackend) Ask(protocol.Query, *protocol.Result, time.Duration, []byte, Receiver) error {
	return errCircuitOpen
}

func (p *printedBackend) Pass(_ protocol.Op, _ []byte, _ time.Duration, _ []byte, to Receiver) bool {
	p.waiting = append(p.waiting, to)
	return true
}

func (p *printedBackend) Flush() {
	for _, to := range p.waiting {
		to.Printed(p.data, 7)
	}
	p.waiting = p.waiting[:0]
}

// BenchmarkLoopPassed is what a ranking of 50 subjects costs the JSON endpoints of a gateway
// between reading and writing, besides passing it on.
func BenchmarkLoopPassed(b *testing.B) {
	for version, prefix := range []string{olderPrefix, v2Prefix} {
		b.Run(fmt.Sprint("v", version+1), func(b *testing.B) {
			pass := passRankings(b, prefix)
			b.ReportAllocs()
			for b.Loop() {
				pass()
			}
		})
	}
}

const olderPrefix = "/kamaitachi/api/data/v1/"

// passRankings returns a function that sends the next ranking through the event loop of a gateway.
func passRankings(tb testing.TB, prefix string) func() {
	_, bodies := rankings(tb)
	h, err := NewHandler(&printedBackend{Backend: newModelBackend(), data: make([]byte, 5_900)}, Options{})
	if err != nil {
		tb.Fatal(err)
	}
	requests, o, sent := requestsOf(bodies), quick(), 0
	for i := range requests {
		requests[i] = bytes.Replace(requests[i], []byte(olderPrefix), []byte(prefix), 1)
	}
	loop := newLoopServer(h, &o).Detach(tb.Context())
	return func() {
		loop.Feed(requests[sent%len(requests)])
		sent++
		if out := loop.Left(); !bytes.HasPrefix(out, []byte("HTTP/1.1 200 OK")) {
			tb.Fatalf("%.300q", out)
		}
	}
}
