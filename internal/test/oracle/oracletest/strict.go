package oracletest

import (
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// CheckStrict is Check with a history of small puts that often meet the rules of
// protocol.StrictLevel, among imports, undos and feeds. The target must apply those rules.
func CheckStrict(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	s := session{model: oracle.New(), target: target, world: &World{Keys: []string{"33:000001", "a", "b"}, Tagged: true}}
	for _, w := range s.world.Setup() {
		s.write(w)
	}
	set := func(t *rapid.T) {
		table := protocol.Table{Name: "finance", Cadence: pick(t, "cadence", []protocol.Cadence{protocol.CadenceDay, protocol.CadenceQuarter}),
			Amendments: pick(t, "amendments", []protocol.Amendments{protocol.AmendmentsMerge, protocol.AmendmentsReplace})}
		s.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{table}}})
	}
	anImport := func(t *rapid.T) protocol.ImportID {
		return protocol.ImportID{0: pick(t, "import", []byte{1, 2}), 15: 255}
	}
	put := func(t *rapid.T) {
		p := &protocol.Put{Keep: pick(t, "keep", []protocol.Keep{protocol.Merge, 0}), IDs: pick(t, "ids", [][]string{{"assets"}, {"1001", "assets"}, nil})}
		if often(t, "of an import") {
			p.Import, p.Undoable = anImport(t), true
		}
		for range rapid.IntRange(1, 3).Draw(t, "reports") {
			p.Reports = append(p.Reports, protocol.Report{Subject: pick(t, "subject", []string{"a", "a", "b", "33:000001", "33:1"}),
				ReportDate: pick(t, "date", days[:2]), DeclareDate: pick(t, "declared", []protocol.Instant{{}, {}, protocol.At(days[2]), protocol.At(days[3])}),
				Values: some(t, "values", []float64{1, 1, 2, protocol.Missing}, 0, max(len(p.IDs), 1))})
		}
		s.write(&protocol.Write{Put: p})
	}
	set(t)
	t.Repeat(map[string]func(*rapid.T){
		"put": put, "put again": put, "put a third time": put, "put a fourth time": put, "set": set,
		"undo": func(t *rapid.T) {
			s.write(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: anImport(t), Undo: true}})
			if r, ok := target.(Reopener); ok && seldom(t, "reopen") {
				s.reopen(r)
			}
		},
		"feed": func(t *rapid.T) {
			s.write(s.world.RandomFeed(t, nil))
			put(t)
			for _, f := range s.model.Feeds().Feeds {
				s.write(&protocol.Write{Feed: &protocol.FeedWrite{Name: f.Name, Drop: true, Put: protocol.Put{Table: f.Table}}})
			}
		},
		"": func(*rapid.T) {
			s.ask(&protocol.Period{Subjects: s.world.Keys, View: protocol.View{IDs: []string{"1001", "1002", "assets"}, With: protocol.WithSuperseded}})
		},
	})
	if s.sweep(); s.failure != "" {
		t.Fatal(s.failure)
	}
}
