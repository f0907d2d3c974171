package wire

import (
	"bytes"
	"context"
	"log/slog"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/net/netloop"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// feed gives a greeted connection its input in pieces of so many bytes, as a loop does. It returns
// all replies, and how the connection goes on.
func feed(input []byte, piece int) (replies []byte, v netloop.Verdict) {
	s := &echoing{searches: make(chan search, 1<<16)}
	s.Listener = New(s, Options{Limits: Limits{MaxRequest: 64 << 10}, Logger: slog.New(slog.DiscardHandler)})
	d := s.Detach(context.Background())
	var buffered []byte
	for len(input) > 0 && v == netloop.Answered {
		n := min(piece, len(input))
		buffered, input = append(buffered, input[:n]...), input[n:]
		var out []byte
		var used int
		out, used, v = d.Feed(buffered)
		replies = append(replies, out...)
		buffered = buffered[used:]
	}
	return replies, v
}

// FuzzPieces holds that the same replies come and the connection goes on or not, however its bytes
// arrive.
func FuzzPieces(f *testing.F) {
	hello := &protocol.Hello{MinVersion: protocol.Version, MaxVersion: protocol.Version}
	again := protocol.FinishFrame(hello.AppendTo(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 9, Op: protocol.OpHello})), 0)
	search := protocol.FinishFrame(protocol.Empty{}.AppendTo(protocol.BeginRequest(nil, &protocol.RequestHeader{ID: 3, Op: protocol.OpSearch})), 0)
	for _, frames := range [][][]byte{
		{pingFrame(1), pingFrame(2), pingFrame(300)}, {pingFrame(1), search, pingFrame(2)}, {pingFrame(1), again, pingFrame(2)},
		{pingFrame(0), pingFrame(1)}, {pingFrame(1), {0xff, 0xff, 0xff, 0xff}, pingFrame(2)}, {{0, 0, 0, 0}, pingFrame(1)},
		{[]byte("GET / HTTP/1.1\r\n\r\n")},
	} {
		f.Add(bytes.Join(frames, nil), uint8(3))
	}
	f.Fuzz(func(t *testing.T, input []byte, piece uint8) {
		want, wantVerdict := feed(input, len(input)+1)
		for _, n := range []int{1, int(piece) + 1} {
			if got, v := feed(input, n); !bytes.Equal(got, want) || v != wantVerdict {
				t.Errorf("%x in pieces of %d: %x, verdict %d; at once: %x, %d", input, n, got, v, want, wantVerdict)
			}
		}
	})
}
