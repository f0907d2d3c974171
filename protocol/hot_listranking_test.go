package protocol

import (
	"bytes"
	"slices"
	"testing"
)

// What Read accepts is a Snapshot that says the same and nothing else.
func FuzzListRanking(f *testing.F) {
	q := Snapshot{View: View{Table: "t", IDs: []string{"a", "b"}}, Ranking: Ranking{Field: "a", Offset: 300, Limit: 20}, Subjects: []string{"x", "y"}}
	f.Add(q.AppendTo(nil))
	q.With = WithMore
	f.Add(q.AppendTo(nil))
	q.Subjects, q.Numbers = nil, AppendNumber(AppendEpoch(nil, 7), 5)
	f.Add(q.AppendTo(nil))
	q.Ranking = Ranking{}
	f.Add(q.AppendTo(nil))
	q.Subjects, q.Numbers = []string{"x", "y", "zz", "zy", "", "w"}, nil
	f.Add(q.AppendTo(nil))
	q.Subjects = []string{"x", "y", "zz", "zy", "w", "a name of more than thirty-one bytes"}
	f.Add(q.AppendTo(nil))
	q.Subjects, q.Timestamp = []string{"x", "y"}, At(1_700_000_000)
	f.Add(q.AppendTo(nil))
	q.Subjects, q.Numbers = nil, AppendNumber(AppendEpoch(nil, 7), 5)
	f.Add(q.AppendTo(nil))
	q.Topic = "t"
	f.Add(q.AppendTo(nil))
	q.Numbers = nil
	f.Add(q.AppendTo(nil))
	q.Timestamp = Instant{}
	f.Add(q.AppendTo(nil))
	q.Fresh = FreshCurrent
	f.Add(q.AppendTo(nil))
	q.Offset = 1 << 20
	f.Add(q.AppendTo(nil))
	q.Limit = MaxListed + 1
	f.Add(q.AppendTo(nil))
	f.Fuzz(func(t *testing.T, payload []byte) {
		var l ListRanking
		if passed := l.Check(payload); passed != l.Read(payload) {
			t.Fatalf("%x is checked as %v, and read otherwise", payload, passed)
		}
		if !l.Read(payload) {
			return
		}
		var s Snapshot
		if err := s.Decode(payload); err != nil {
			t.Fatalf("%x is read, and is none: %v", payload, err)
		}
		table, ids := ViewNames(l.View, nil)
		if table != s.Table || !slices.Equal(ids, s.IDs) || l.With != s.With || l.Ranking != s.Ranking || l.Topic != s.Topic || l.Timestamp != s.Timestamp ||
			!slices.Equal(l.Subjects, s.Subjects) || !bytes.Equal(l.Numbers, s.Numbers) {
			t.Fatalf("%x is read as %+v, and is %+v", payload, l, s)
		}
		if len(s.ReportTypes) > 0 || s.KnownAt.Given || s.Range.given() || s.Where != "" || s.Notices ||
			l.LeavesOut != LeavesOut(&s) || l.LeavesOut != (s.Fresh != "") {
			t.Fatalf("%x says more than was read: %+v", payload, s)
		}
	})
}

func TestARankingThatLeavesOutHasTheFastPath(t *testing.T) {
	for _, timestamp := range []Instant{{}, At(1_700_000_000)} {
		q := Snapshot{View: View{IDs: []string{"a"}}, Topic: "t", Timestamp: timestamp, Fresh: FreshCurrent}
		var l ListRanking
		if !l.Read(q.AppendTo(nil)) || !l.LeavesOut || l.Timestamp != timestamp {
			t.Errorf("%+v is read as %+v", q, l)
		}
	}
}
