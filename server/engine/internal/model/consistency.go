package model

import (
	"fmt"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Validator looks at what of a root is new.
type Validator struct {
	before, after *Root
	Where         string
}

// Fail panics with the description of an inconsistency.
func (v *Validator) Fail(format string, args ...any) {
	panic(fmt.Sprintf("engine: index %d after %d is inconsistent: %s", v.after.applied, v.before.applied,
		v.Where+fmt.Sprintf(format, args...)))
}

// subjects looks at the numbering of subjects.
func (v *Validator) subjects() {
	r := v.after
	if len(r.subjects) != len(r.subjectEdits) {
		v.Fail("%d chunks of subjects, %d last-edit numbers", len(r.subjects), len(r.subjectEdits))
	}
	if len(r.subjects)*ChunkRows < int(r.count) {
		v.Fail("%d subjects in %d chunks", r.count, len(r.subjects))
	}
	there := 0
	for i, c := range r.subjects {
		if i < len(v.before.subjects) && v.before.subjects[i] == c && v.before.count == r.count && sameMembers(v.before.all, r.all) {
			there = -1 // as many as before
			break
		}
		for row, s := range c.all {
			number := uint32(i)<<ChunkBits | uint32(row)
			if s != nil && number < r.count {
				there++
				if c.keys[row] != protocol.ShortKeyOf(s.Key) {
					v.Fail("subject %d has a short key that does not match %q", number, s.Key)
				}
				if n, ok := r.numbers.find(c.numbers[row]); c.numbers[row] != 0 && (!ok || n != number) {
					v.Fail("subject %d has client number %d, which resolves to %d (%t)", number, c.numbers[row], n, ok)
				}
				if initial, _ := r.Attributes(number); !slices.Equal(slices.Collect(protocol.FormerKeys(initial)), r.FormerKeysOf(number)) {
					v.Fail("subject %q is indexed under the former keys %q", s.Key, r.FormerKeysOf(number))
				}
				if n, ok := r.Find(s.Key); !ok || n != number {
					v.Fail("subject %q has number %d and is found as %d (%t)", s.Key, number, n, ok)
				}
			}
		}
	}
	if there >= 0 && there != len(r.all) {
		v.Fail("%d subjects, %d in key order", there, len(r.all))
	}
	if !sameMembers(v.before.all, r.all) {
		v.members("all subjects", r.all, nil)
	}
}

// members looks at a set: ascending by key, of subjects that there are.
func (v *Validator) members(what string, m Members, belongs func(*protocol.Subject) bool) {
	for i, n := range m {
		s := v.after.LookupSubject(n)
		if s == nil {
			v.Fail("%s: number %d is not a subject", what, n)
		}
		if i > 0 && v.after.Key(m[i-1]) >= s.Key {
			v.Fail("%s: %q does not come after %q", what, s.Key, v.after.Key(m[i-1]))
		}
		if belongs != nil && !belongs(s) {
			v.Fail("%s: %q does not belong to it", what, s.Key)
		}
	}
}

func (v *Validator) topics() {
	for topic, m := range v.after.topics {
		if len(m) == 0 {
			v.Fail("topic %q has no member", topic)
		}
		if !sameMembers(v.before.topics[topic], m) {
			v.members("topic "+topic, m, func(s *protocol.Subject) bool { return slices.Contains(visibleTopics(s), topic) })
		}
	}
}

// table looks at the chunks that a table does not share with the one before, and whether its counts
// moved with them.
func (v *Validator) table(base, t *Table) {
	moved := Table{reports: base.reports, values: base.values, series: base.series, columns: base.columns, history: base.history,
		blocks: base.blocks}
	for i := range max(len(base.chunks), len(t.chunks)) {
		had, c := base.Chunk(i), t.Chunk(i)
		if had == c {
			continue
		}
		moved.tally(had, -1)
		moved.tally(c, 1)
		if c != nil {
			v.chunk(i, c, true)
		}
	}
	if moved.blocks != t.blocks {
		v.Fail("%d bytes of blocks; its chunks have %d", t.blocks, moved.blocks)
	}
	if moved.reports != t.reports || moved.values != t.values || moved.series != t.series || moved.columns != t.columns ||
		moved.history != t.history {
		v.Fail("counts of reports %d, values %d, series %d, bytes %d and %d; its chunks have %d, %d, %d, %d and %d", t.reports,
			t.values, t.series, t.columns, t.history, moved.reports, moved.values, moved.series, moved.columns, moved.history)
	}
}

// owners checks that the changed chunks of a split table have only reports of own subjects.
func (v *Validator) owners(slot int, base, t *Table) {
	for i, c := range t.chunks {
		for row := 0; row < ChunkRows && v.after.Partial(slot) && c != nil && c != base.Chunk(i); row++ {
			if number := uint32(i<<ChunkBits | row); c.Summary(row).Reports > 0 && !v.after.Owns(number) {
				v.Fail("subject %d has reports, but belongs to shard %d", number, v.after.ShardOf(number))
			}
		}
	}
}

// tally counts a chunk (sign 1), or takes it away (-1).
func (t *Table) tally(c *Chunk, sign int) {
	if c == nil {
		return
	}
	t.columns += sign * c.bytes()
	for row := range ChunkRows {
		t.count(c, row, sign)
	}
}

// chunk looks at one chunk. whole says that it has whole series, and not one report of each as an
// as-of view has.
func (v *Validator) chunk(i int, c *Chunk, whole bool) {
	if words := len(c.rows); c.shape.RowStride() < 1+c.shape.Width() || c.pieces == nil && words != ChunkRows*c.shape.RowStride() {
		v.Fail("chunk %d has %d words in rows of %d, and %d columns", i, words, c.shape.RowStride(), c.shape.Width())
	}
	if c.pieces != nil && c.pieces.stride != c.shape.RowStride() {
		v.Fail("chunk %d has pieces with rows of %d words, and a shape with rows of %d", i, c.pieces.stride, c.shape.RowStride())
	}
	for row := range ChunkRows {
		number, sum := uint32(i)<<ChunkBits|uint32(row), *c.sums.of(row)
		if (c.Date(row) == series.NoDate) != (sum.Reports == 0) {
			v.Fail("subject %d has %d reports and the newest is dated %d", number, sum.Reports, c.Date(row))
		}
		if sum.Reports == 0 {
			if c.series[row] != nil {
				v.Fail("subject %d has a series and no report", number)
			}
			continue
		}
		if v.after.LookupSubject(number) == nil {
			v.Fail("number %d has reports but is not a subject", number)
		}
		if sum.Newest.Date != c.Date(row) {
			v.Fail("the newest report of subject %d has two dates, %d and %d", number, c.Date(row), sum.Newest.Date)
		}
		if s := c.series[row]; s != nil && whole {
			v.series(number, c, row, s)
		}
	}
}

// series looks at a series: its reports are newest first, and the newest is the one that its row
// shows.
func (v *Validator) series(number uint32, c *Chunk, row int, of *series.Series) {
	s := new(series.Reader).Open(of)
	if err := (series.Editor{Shapes: &v.after.dictionaries.Shapes, Types: v.after.types}).Validate(s); err != nil {
		v.Fail("the series of subject %d: %v", number, err)
	}
	sum := *c.sums.of(row)
	if sum.History > min(sum.Version, c.history) {
		v.Fail("subject %d has the history version %d, its chunk %d", number, sum.History, c.history)
	}
	if sum.History = sum.Version; sum != of.Summary(sum.Version) {
		v.Fail("the summary of subject %d is %+v, that of its series %+v", number, sum, of.Summary(sum.Version))
	}
	for _, column := range s.Shape().Columns() {
		if math.Float64bits(c.Value(row, int(column))) != math.Float64bits(s.Value(0, int(column))) {
			v.Fail("subject %d shows %v in column %d, its newest report has %v", number, c.Value(row, int(column)), column, s.Value(0, int(column)))
		}
	}
}

// CheckProjection checks a table that was built by projection.
func (v *Validator) CheckProjection(t *Table) {
	columns := 0
	for i, c := range t.chunks {
		if c != nil {
			columns += c.bytes()
			v.chunk(i, c, false)
		}
	}
	if columns != t.columns {
		v.Fail("%d bytes, its chunks have %d", t.columns, columns)
	}
}

// Check panics if a root contradicts itself. It skips the parts that it shares with before,
// which may be nil. It returns the checker, for further checks.
func Check(before, after *Root) *Validator {
	if before == nil || before.epoch != after.epoch {
		before = &Root{catalog: after.catalog}
	}
	w := Validator{before: before, after: after}
	w.subjects()
	w.topics()
	if len(after.tables) != len(after.catalog.tables) {
		w.Fail("%d tables, %d in the catalog", len(after.tables), len(after.catalog.tables))
	}
	for slot, t := range after.tables {
		base := &Table{}
		if slot < len(before.tables) {
			base = before.tables[slot]
		}
		if t != base {
			w.Where = fmt.Sprintf("table %d: ", slot)
			w.table(base, t)
			w.owners(slot, base, t)
		}
	}
	return &w
}
