package exchange

import (
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// pieces is a link that delivers a stream in pieces of one size.
type pieces struct {
	rest []byte
	size int
}

func (*pieces) send(Step, []byte) error { return nil }

func (p *pieces) read() ([]byte, error) {
	if len(p.rest) == 0 {
		return nil, io.EOF
	}
	piece := slices.Clone(p.rest[:min(p.size, len(p.rest))])
	p.rest = p.rest[len(piece):]
	return piece, nil
}

// The outcome of a stream does not depend on how calls divide it.
func FuzzStream(f *testing.F) {
	var numbers, texts, failure partial.Writer
	numbers.Int(-3)
	texts = partial.Value(func(f *partial.Fold) { f.Counts(&map[string]int{"b": 1, "a": 2}) }).Encode()
	failure.Int(1)
	failure.String("message")
	failure.String("detail")
	f.Add(appendMessage(appendMessage(nil, "sum", numbers), "names", texts), uint8(2), true)
	f.Add(appendMessage(appendMessage(nil, "sum", numbers), stepError, failure), uint8(0), false)
	f.Fuzz(func(t *testing.T, stream []byte, size uint8, leads bool) {
		outcome := func(size int) string {
			e, sums := &Exchange{leads: leads, channels: []channel{{link: &pieces{stream, size}}}}, []int{1}
			if err := e.Share("sum", func(f *partial.Fold) { f.Sum(&sums[0]) }); err != nil {
				return err.Error()
			}
			names, err := union(e, "names", nil)
			if len(names) > len(stream) {
				t.Fatalf("%d texts in %d bytes", len(names), len(stream))
			}
			return fmt.Sprint(sums, names, err)
		}
		if whole, divided := outcome(len(stream)), outcome(1+int(size)); whole != divided {
			t.Fatalf("whole: %s; divided: %s", whole, divided)
		}
	})
}
