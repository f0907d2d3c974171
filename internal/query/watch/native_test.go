package watch

import (
	"bytes"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// randomText returns a text whose length is at a limit of a MessagePack header.
func randomText(rnd *rand.Rand) string {
	if rnd.IntN(5000) == 0 {
		return strings.Repeat("x", math.MaxUint16+rnd.IntN(2))
	}
	return strings.Repeat("x", []int{0, 0, 0, 0, 1, 31, 32, 255, 256}[rnd.IntN(9)])
}

// randomResult returns some subjects in a random order. Each has one of two sets of attributes and
// one of two sets of values, so that results have rows in common.
func randomResult(rnd *rand.Rand, seed uint64, types []protocol.ValueType, subjects int) *protocol.ScreenResult {
	count := func() int { return []int{0, 127, 128, 255, 256, 65535, 65536}[rnd.IntN(7)] }
	r := &protocol.ScreenResult{Total: count(), Kept: count(), Universe: count(), LeftOut: count() * rnd.IntN(2)}
	for k, typ := range types {
		r.Columns = append(r.Columns, protocol.ScreenValues{Name: strings.Repeat("c", 2*k), Type: typ})
	}
	for _, n := range rnd.Perm(subjects)[rnd.IntN(subjects/4+2):] {
		own := rand.New(rand.NewPCG(seed, uint64(2*n+rnd.IntN(2))))
		r.Rows = append(r.Rows, protocol.ScreenRow{Subject: strings.Repeat("k", n%40) + strconv.Itoa(n), Name: randomText(own),
			Status: randomText(own), ListingDate: randomText(own), Category: randomText(own), Group: randomText(own)})
		own = rand.New(rand.NewPCG(^seed, uint64(2*n+rnd.IntN(2))))
		for k := range r.Columns {
			appendRandomValue(&r.Columns[k], own)
		}
	}
	return r
}

func appendRandomValue(c *protocol.ScreenValues, rnd *rand.Rand) {
	switch c.Type {
	case protocol.ValueText:
		c.Texts = append(c.Texts, randomText(rnd))
	case protocol.ValueSet:
		var set protocol.TextSet
		for range []int{0, 1, 15, 16}[rnd.IntN(4)] {
			set.Texts = append(set.Texts, randomText(rnd))
		}
		c.Sets = append(c.Sets, set)
	default:
		c.Numbers = append(c.Numbers, []float64{protocol.Missing, 0, math.Copysign(0, -1), rnd.NormFloat64()}[rnd.IntN(4)])
	}
}

var valueTypes = []protocol.ValueType{protocol.ValueNumber, protocol.ValueDate, protocol.ValueText, protocol.ValueSet}

func eventBetween(old, next *protocol.ScreenResult) *Event {
	var p plan
	first := p.pageOf(old, nil, nil)
	return &Event{old: first, page: p.pageOf(next, first.rows, nil)}
}

func TestNativeFramesEqualThoseOfTheCodec(t *testing.T) {
	for seed := range uint64(400) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		types := make([]protocol.ValueType, []int{0, 1, 1, 4, 17}[rnd.IntN(5)])
		for k := range types {
			types[k] = valueTypes[rnd.IntN(len(valueTypes))]
		}
		subjects := []int{1, 2, 3, 18, 20, 24, 350}[rnd.IntN(7)]
		old, next := randomResult(rnd, seed, types, subjects), randomResult(rnd, seed, types, subjects)
		want := protocol.DiffPages(old, next)
		if want.Kind == protocol.WatchHeartbeat {
			continue
		}
		if got := eventBetween(old, next).AppendNative([]byte("header")); !bytes.Equal(got, want.AppendTo([]byte("header"))) {
			t.Fatalf("seed %d: the event of %d subjects with columns %v differs from its message", seed, subjects, types)
		}
	}
}

func TestNativeChangesDoNotAllocate(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 1))
	e := eventBetween(randomResult(rnd, 1, valueTypes, 30), randomResult(rnd, 2, valueTypes, 30))
	var d differ
	var frame []byte
	allocations := testing.AllocsPerRun(10, func() {
		d.compare(e)
		frame = d.appendNative(frame[:0], e)
	})
	if allocations != 0 || len(d.message.Data.Rows) != 0 {
		t.Errorf("a change allocates %v times and encodes %d rows again", allocations, len(d.message.Data.Rows))
	}
}

func TestTheEncodingOfARowCountsAsItsMemory(t *testing.T) {
	const size = 10_000
	p := new(plan).pageOf(&protocol.ScreenResult{Rows: []protocol.ScreenRow{{Subject: "a", Category: strings.Repeat("x", size)}}}, nil, nil)
	if own, _ := p.use(1); own < size {
		t.Errorf("a page with a text of %d bytes counts as %d", size, own)
	}
}
