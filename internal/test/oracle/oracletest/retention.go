package oracletest

import (
	"fmt"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Previewer is a Target that counts what a write would remove.
type Previewer interface {
	Preview(w *protocol.Write) (protocol.Removed, error)
}

// CheckRetention runs one random history in which the report dates of table 1 advance under
// changing retentions, with late reports, mistaken dates, deletes and renames
// (docs/internals/spec/semantics.md, rule 30). The target must use the times of the writes, and its
// clock must be after them.
func CheckRetention(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	s := session{model: oracle.New(), target: target, world: &World{Keys: subjectKeys[:4], Tagged: true}}
	for _, w := range s.world.Setup() {
		s.write(w)
	}
	today := day("2023-01-31")
	write := func(w *protocol.Write) {
		w.Time = today + int64(pick(t, "days behind", []int{0, 0, 1, 400}))*protocol.SecondsPerDay
		s.write(w)
		s.ask(&protocol.Search{Limit: protocol.MaxLimit})
	}
	put := func(t *rapid.T) {
		today += int64(pick(t, "days later", []int{0, 1, 1, 3, 9, 28})) * protocol.SecondsPerDay
		write(&protocol.Write{Put: s.world.putAround(t, today)})
	}
	t.Repeat(map[string]func(*rapid.T){
		"put": put, "put again": put, "put once more": put,
		"keep": func(t *rapid.T) {
			keep := pick(t, "keep", []string{"30d", "1m", "5d", "1q", "1y", "none", "0d", "1w"})
			if p, ok := target.(Previewer); ok && keep != "none" {
				s.preview(p, &protocol.Remove{Kind: protocol.RemoveExpired, Table: "1", Dry: true, Keep: keep})
			}
			cadence := protocol.Cadence(rapid.IntRange(0, 3).Draw(t, "cadence"))
			write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Keep: keep, Cadence: cadence}}}})
		},
		"splits": func(t *rapid.T) {
			table := protocol.Table{Name: pick(t, "table", []string{"finance", "macro"}),
				Splits: pick(t, "splits", []string{"finance.operating_income", "finance.net_profit", "none"})}
			write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
			write(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveExpired, Table: "1"}})
		},
		"other": func(t *rapid.T) {
			w := s.world.RandomWrite(t)
			if often(t, "undo the newest") {
				w = &protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveReports, Table: "1",
					Range: protocol.Range{From: protocol.At(today - 5*protocol.SecondsPerDay)}}}
			}
			write(w)
			if r, ok := target.(Reopener); ok && seldom(t, "reopen") {
				s.reopen(r)
			}
		},
	})
	if s.sweep(); s.failure != "" {
		t.Fatal(s.failure)
	}
}

// putAround draws reports of a day, and now and then of one long before or after it.
func (w *World) putAround(t *rapid.T, today int64) *protocol.Put {
	p := &protocol.Put{}
	if often(t, "of an import") {
		p.Import = anImport(t)
	}
	for range rapid.IntRange(1, 4).Draw(t, "reports") {
		date := today + pick(t, "time of day", []int64{0, 0, 0, 3600, protocol.SecondsPerDay - 1})
		if sometimes(t, "another day") {
			date += int64(pick(t, "days off", []int{-1, -5, -6, -30, -31, -200, 10, 11, 16, 32, 63, 365, 401})) * protocol.SecondsPerDay
		}
		p.Reports = append(p.Reports, protocol.Report{Subject: pick(t, "subject", w.Keys), ReportDate: date,
			DeclareDate: pick(t, "declared", declared[:2]), Values: some(t, "values", values, 0, 2)})
	}
	return p
}

// preview compares the counts of a dry run, unless the model rejects it: the target judges dates in
// the future by its own clock.
func (s *session) preview(target Previewer, r *protocol.Remove) {
	want, refusal := s.model.Preview(&protocol.Write{Time: s.clock, Remove: r})
	got, err := target.Preview(&protocol.Write{Remove: r})
	if got.Index = 0; refusal == nil && (err != nil || got != want) {
		s.fail(fmt.Sprintf("the dry run of %+v gives %+v, %v; want %+v", *r, got, err, want))
	}
}
