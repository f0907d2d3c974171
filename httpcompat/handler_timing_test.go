package httpcompat

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// pageBackend answers every ranking with the first 20 subjects of it that were asked for, without
// looking for an order: what is measured is what stands around it.
type pageBackend struct {
	localBackend
	market map[string]*protocol.Subject
}

func (p *pageBackend) Query(_ context.Context, query protocol.Query, r *protocol.Result) error {
	q := query.(*protocol.Snapshot)
	r.Reset()
	r.IDs = append(r.IDs, q.IDs...)
	for _, key := range q.Subjects[:20] {
		r.Subjects = append(r.Subjects, p.market[key])
	}
	for c := range q.IDs {
		for _, s := range r.Subjects {
			r.Values = append(r.Values, float64(len(s.Key)+int(s.Key[len(s.Key)-1])*(c+3))*1234567.891)
		}
	}
	return nil
}

// Inline lets event loops answer.
func (p *pageBackend) Inline() (LoopReader, error) { return p, errWouldBlock }

func (p *pageBackend) Call(ctx context.Context, c operation.Call) (uint64, error) {
	return 0, p.Query(ctx, c.Request.(protocol.Query), c.Response.(*protocol.Result))
}

// rankings returns a handler and 1,024 bodies of scenario 3: 50 of 5,000 subjects asked, 20 shown,
// 4 indicators each.
func rankings(b testing.TB) (*Handler, [][]byte) {
	rnd := rand.New(rand.NewPCG(5, 6))
	backend := &pageBackend{localBackend: localBackend{modelBackend: newModelBackend()}, market: map[string]*protocol.Subject{}}
	var keys []string
	for i := range 5000 {
		s := &protocol.Subject{Key: fmt.Sprintf("33:%08d", i), Name: "Nanfeng Optics", Status: "213001",
			ListingDate: "2015-04-25", Category: "stock"}
		backend.market[s.Key], keys = s, append(keys, s.Key)
	}
	var bodies [][]byte
	for range 1024 {
		body := []byte(`{"ids":["1001","1002","1003","1004"],"field":"1001","order":-1,"offset":0,"limit":20,"subjects":["`)
		for i := range 50 {
			if i > 0 {
				body = append(body, `","`...)
			}
			body = append(body, keys[rnd.IntN(len(keys))]...)
		}
		bodies = append(bodies, append(body, `"]}`...))
	}
	h, err := NewHandler(backend, Options{Memo: 1 << 16})
	if err != nil {
		b.Fatal(err)
	}
	return h, bodies
}

// BenchmarkHandlerSnapshot answers rankings through Handler.Serve, on both routes.
func BenchmarkHandlerSnapshot(b *testing.B) {
	b.Run("v1", func(b *testing.B) { serveRankings(b, "/kamaitachi/api/data/v1/snapshot", `{"status_code":0`) })
	b.Run("v2", func(b *testing.B) { serveRankings(b, "/api/v2/snapshot", `{"data":[{`) })
}

func serveRankings(b *testing.B, path, prefix string) {
	h, bodies := rankings(b)
	var c fasthttp.RequestCtx
	c.Request.Header.SetMethod("POST")
	c.Request.SetRequestURI(path)
	serve := func(i int) {
		c.Request.SetBodyRaw(bodies[i%len(bodies)])
		h.Serve(&c)
	}
	for i := range 3 * len(bodies) {
		serve(i)
	}
	if !bytes.HasPrefix(c.Response.Body(), []byte(prefix)) {
		b.Fatalf("%s", c.Response.Body())
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		serve(i)
	}
}

// requestsOf returns the requests with these bodies.
func requestsOf(bodies [][]byte) (requests [][]byte) {
	for _, body := range bodies {
		requests = append(requests, fmt.Appendf(nil, "POST /kamaitachi/api/data/v1/snapshot HTTP/1.1\r\nHost: 127.0.0.1:8080\r\n"+
			"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", len(body), body))
	}
	return requests
}

// BenchmarkLoopSnapshot answers the same rankings as an event loop, between reading and writing.
func BenchmarkLoopSnapshot(b *testing.B) {
	h, bodies := rankings(b)
	requests := requestsOf(bodies)
	o := quick()
	loop := newLoopServer(h, &o).Detach(b.Context())
	serve := func(i int) []byte {
		out, _, _ := loop.Feed(requests[i%len(requests)])
		return out
	}
	for i := range 3 * len(requests) {
		serve(i)
	}
	if out := serve(0); !bytes.Contains(out, []byte("\r\n\r\n"+`{"status_code":0`)) {
		b.Fatalf("%s", out)
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		serve(i)
	}
}
