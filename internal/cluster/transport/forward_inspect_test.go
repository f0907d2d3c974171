package transport

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ranking returns a snapshot of so many subjects, and its encoding.
func ranking(subjects, limit int) (*protocol.Snapshot, []byte) {
	q := &protocol.Snapshot{View: protocol.View{Table: "finance", IDs: []string{"1001", "1002", "1003", "1004"}},
		Ranking: protocol.Ranking{Field: "1001", Limit: limit}}
	for i := range subjects {
		q.Subjects = append(q.Subjects, fmt.Sprintf("33:%08d", i*97))
	}
	return q, q.AppendTo(nil)
}

// Rankings in the most frequent form are not decoded, and go where others go.
func TestListsAreInspectedAsOtherRankings(t *testing.T) {
	for _, subjects := range []int{1, 50, protocol.MaxListed, protocol.MaxListed + 1, 5_000} {
		for _, limit := range []int{0, 20, protocol.MaxLimit, protocol.All} {
			q, payload := ranking(subjects, limit)
			var in requestInspector
			var got request
			if err := in.inspect(&RawRequest{Op: protocol.OpSnapshot, Payload: payload}, &got); err != nil {
				t.Fatal(err)
			}
			if class, key := routeOf(protocol.OpSnapshot, q); got.class != class || got.key != key {
				t.Errorf("%d subjects, limit %d: class %d, key %q, want %d, %q", subjects, limit, got.class, got.key, class, key)
			}
		}
	}
	var got request
	_, payload := ranking(50, 20)
	for end := range payload {
		if err := new(requestInspector).inspect(&RawRequest{Op: protocol.OpSnapshot, Payload: payload[:end]}, &got); err == nil {
			t.Errorf("%d of %d bytes pass", end, len(payload))
		}
	}
}

// BenchmarkInspect looks at a ranking of 50 subjects.
func BenchmarkInspect(b *testing.B) {
	_, payload := ranking(50, 20)
	var in requestInspector
	for b.Loop() {
		var q request
		if err := in.inspect(&RawRequest{Op: protocol.OpSnapshot, Payload: payload}, &q); err != nil {
			b.Fatal(err)
		}
	}
}
