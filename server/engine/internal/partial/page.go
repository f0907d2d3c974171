package partial

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// Page merges the sorted candidates of all shards into a page, for screens, rankings and searches.
// Each shard adds those of its rows that could be on it, in order: by their sort keys, and then by
// subject.
type Page struct {
	Cut      rank.Page // of all rows that PerGroup leaves
	PerGroup rank.Page // of the rows of each group; zero = there are no groups
	// Universe, Total and LeftOut are counts of the caller's, which Merge sums.
	Universe, Total, LeftOut int

	// The results of Merge.
	Rows    []Row
	Kept    int // candidates that PerGroup leaves
	Largest int // candidates of the largest group; without groups, of all

	encoded Writer
	key     []byte // of the next candidate; it compares byte by byte
	added   int
}

// Row is a candidate on the page. Its texts refer to the messages.
type Row struct {
	Part, Index    int // its shard's position among the parts, and its own among that shard's rows
	Subject, Group []byte
	Key            []byte // its sort keys; they compare byte by byte
}

// Key appends a sort key of the next candidate. Smaller ones come first.
func (p *Page) Key(key uint64) { p.key = binary.BigEndian.AppendUint64(p.key, key) }

// TextKey is Key for a text. An empty one comes last in both directions.
func (p *Page) TextKey(text string, d rank.Direction) {
	if text == "" {
		p.key = append(p.key, 1)
		return
	}
	var flip byte
	if d != rank.Ascending {
		flip = math.MaxUint8
	}
	p.key = append(p.key, 0)
	for _, b := range []byte(text) {
		if p.key = append(p.key, b^flip); b == 0 { // escaped, since two zeros end the text
			p.key = append(p.key, 1^flip)
		}
	}
	p.key = append(p.key, flip, flip)
}

// Add adds a candidate with the keys since the previous one.
func (p *Page) Add(subject, group string) {
	p.encoded.Bytes(p.key)
	p.encoded.String(subject)
	p.encoded.String(group)
	p.key, p.added = p.key[:0], p.added+1
}

// Grow makes room for some candidates.
func (p *Page) Grow(candidates int) {
	const usualBytes = 32
	p.encoded = slices.Grow(p.encoded, candidates*usualBytes)
}

// Len returns the number of this shard's candidates.
func (p *Page) Len() int { return p.added }

// Encode returns this shard's part.
func (p *Page) Encode() []byte {
	w := make(Writer, 0, 4*binary.MaxVarintLen64+len(p.encoded))
	w.Int(p.Universe)
	w.Int(p.Total)
	w.Int(p.LeftOut)
	w.Int(p.added)
	return append(w, p.encoded...)
}

// cursor is the current candidate of a part.
type cursor struct {
	Row
	rows int // Index equals it at the end
	in   Reader
}

func (c *cursor) next() error {
	if c.Index++; c.Index == c.rows {
		return c.in.Close()
	}
	if c.Key, c.Subject, c.Group = c.in.Bytes(), c.in.Bytes(), c.in.Bytes(); c.in.failed {
		return ErrMalformed
	}
	return nil
}

func (c *cursor) before(other *cursor) bool {
	order := bytes.Compare(c.Key, other.Key)
	return order < 0 || order == 0 && bytes.Compare(c.Subject, other.Subject) < 0
}

// first returns the cursor whose candidate comes first, or nil if all have ended.
func first(cursors []cursor) (best *cursor) {
	for i := range cursors {
		if c := &cursors[i]; c.Index < c.rows && (best == nil || c.before(best)) {
			best = c
		}
	}
	return best
}

// Merge finds the page among the parts of all shards. Without groups it reads no further than that.
func (p *Page) Merge(parts [][]byte) error {
	cursors, all := make([]cursor, len(parts)), 0
	p.Universe, p.Total, p.LeftOut = 0, 0, 0
	for i := range cursors {
		c := &cursors[i]
		c.in, c.Part, c.Index = Reader{rest: parts[i]}, i, -1
		p.Universe += c.in.Int()
		p.Total += c.in.Int()
		p.LeftOut += c.in.Int()
		c.rows = c.in.Len()
		if err := c.next(); err != nil {
			return err
		}
		all += c.rows
	}
	p.Rows = make([]Row, 0, min(p.Cut.Limit, all))
	grouped, sizes := p.PerGroup.Limit > 0, map[string]int{}
	for c := first(cursors); c != nil && (grouped || len(p.Rows) < p.Cut.Limit); c = first(cursors) {
		place := sizes[string(c.Group)]
		if grouped {
			sizes[string(c.Group)], p.Largest = place+1, max(p.Largest, place+1)
		}
		if !grouped || within(p.PerGroup, place) {
			if within(p.Cut, p.Kept) {
				p.Rows = append(p.Rows, c.Row)
			}
			p.Kept++
		}
		if err := c.next(); err != nil {
			return err
		}
	}
	if !grouped {
		p.Kept, p.Largest = all, all
	}
	return nil
}

func within(p rank.Page, place int) bool { return place >= p.Offset && place-p.Offset < p.Limit }

// MaxShortPage is the largest offset + limit for which shards send the columns of all their
// candidates unasked, which saves a round trip.
const MaxShortPage = 128
