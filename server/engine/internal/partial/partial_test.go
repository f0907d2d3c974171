package partial

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

func TestReaderRejectsTruncatedMessages(t *testing.T) {
	var w Writer
	w.Strings([]string{"a", "", "bc"})
	w.Instant(protocol.At(-5))
	w.Float(1.5)
	for n := range len(w) + 1 {
		r := NewReader(w[:n])
		got := fmt.Sprint(r.Strings(), r.Instant() == protocol.At(-5), r.Float())
		if err := r.Close(); (err == nil) != (n == len(w)) || err == nil && got != "[a  bc] true 1.5" {
			t.Errorf("%d of %d bytes: %s, %v", n, len(w), got, err)
		}
	}
}

// Merging any division of some rows gives the page that sorting all of them does.
func TestAMergedPageIsThatOfAllRows(t *testing.T) {
	type row struct {
		text, subject, group string
		number               uint64
	}
	text := rapid.StringOfN(rapid.SampledFrom([]rune("\x00\x01aÿ")), 0, 3, -1)
	rapid.Check(t, func(t *rapid.T) {
		small := func(from int) int { return rapid.IntRange(from, 4).Draw(t, "n") }
		direction := rapid.SampledFrom([]rank.Direction{rank.Ascending, rank.Descending}).Draw(t, "direction")
		rows := make([]row, 8*small(0))
		for i := range rows {
			rows[i] = row{text.Draw(t, "text"), fmt.Sprint(i), fmt.Sprint(small(2)), uint64(small(3)) << (8 * small(3))}
		}
		slices.SortFunc(rows, func(a, b row) int {
			order := cmp.Compare(a.text, b.text)
			if direction == rank.Descending || a.text == "" || b.text == "" {
				order = -order
			}
			return cmp.Or(order, cmp.Compare(a.number, b.number), cmp.Compare(a.subject, b.subject))
		})
		merged := Page{Cut: rank.Page{Offset: small(0), Limit: 8 * small(1)}, PerGroup: rank.Page{Offset: small(0), Limit: small(0)}}
		var shards [3]Page
		var kept, got []string
		places := map[string]int{}
		for _, r := range rows {
			part := small(2) - 2
			if place := places[r.group] - merged.PerGroup.Offset; merged.PerGroup.Limit == 0 || 0 <= place && place < merged.PerGroup.Limit {
				kept = append(kept, fmt.Sprintln(r.subject, part, shards[part].Len()))
			}
			places[r.group]++
			shards[part].TextKey(r.text, direction)
			shards[part].Key(r.number)
			shards[part].Add(r.subject, r.group)
		}
		err := merged.Merge([][]byte{shards[0].Encode(), shards[1].Encode(), shards[2].Encode()})
		for _, r := range merged.Rows {
			got = append(got, fmt.Sprintln(string(r.Subject), r.Part, r.Index))
		}
		if want := rank.Cut(merged.Cut, kept); err != nil || !slices.Equal(got, want) || merged.Kept != len(kept) {
			t.Fatalf("got %q of %d, %v; want %q of %d", got, merged.Kept, err, want, len(kept))
		}
	})
}
