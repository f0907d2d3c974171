package oracletest

import (
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// UndoWorld returns a world so small that imports and other writes often meet in one report.
func UndoWorld() *World { return &World{Keys: subjectKeys[:3], Tagged: true} }

// RandomUndoWrite draws a write of one of a few undoable imports, a later write, or an undo.
func (w *World) RandomUndoWrite(t *rapid.T) *protocol.Write {
	id := protocol.ImportID{0: byte(rapid.IntRange(1, 3).Draw(t, "import")), 15: 255}
	write := &protocol.Write{Time: rapid.Int64Range(100, 10_000).Draw(t, "time")}
	keys := append(w.Keys[:len(w.Keys):len(w.Keys)], newKeys[:2]...)
	kinds := []string{"import", "import", "import", "put", "put", "mirror", "mirror", "attributes", "attributes", "undo", "rename", "other"}
	switch kind := pick(t, "kind", kinds); kind {
	case "import", "put":
		write.Put = densePut(t, keys)
		if kind == "import" {
			write.Put.Import, write.Put.Undoable = id, !rarely(t, "not undoable")
		}
	case "mirror":
		write.Feed = &protocol.FeedWrite{Put: protocol.Put{Table: "1"}}
		if !seldom(t, "of no import") {
			write.Feed.Put.Import, write.Feed.Put.Undoable = id, true
		}
		for _, r := range densePut(t, keys).Reports {
			write.Feed.Remove(r.Subject, r.ReportDate, r.Type, r.DeclareDate)
		}
	case "attributes":
		write.Subjects = &protocol.PutSubjects{Subjects: rapid.SliceOfN(rapid.Custom((&World{Keys: keys}).subjectUpdate), 1, 2).Draw(t, "subjects")}
		if !seldom(t, "of no import") {
			write.Subjects.Import, write.Subjects.Source = id, "subjects.csv"
		}
	case "undo":
		write.Remove = &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: true}
	case "rename":
		write.Rename = &protocol.Rename{From: pick(t, "from", keys), To: pick(t, "to", keys), Join: often(t, "join")}
	default:
		return w.RandomWrite(t)
	}
	return write
}

// densePut draws a put with few different identities and values.
func densePut(t *rapid.T, keys []string) *protocol.Put {
	p := &protocol.Put{Keep: pick(t, "keep", []protocol.Keep{0, protocol.Merge, protocol.Merge})}
	if seldom(t, "second table") {
		p.Table = "2"
	} else {
		p.IDs = pick(t, "ids", [][]string{nil, {"assets", "1001"}, {"1002", "assets"}})
	}
	for range rapid.IntRange(1, 5).Draw(t, "reports") {
		p.Reports = append(p.Reports, protocol.Report{Subject: pick(t, "subject", keys), ReportDate: pick(t, "date", days[:2]),
			DeclareDate: pick(t, "declared", declared[:2]), Period: pick(t, "period", []string{"", "", "Q1"}),
			Year: pick(t, "year", []int32{0, 0, 2023}), Values: some(t, "values", []float64{1, 2, 3, protocol.Missing}, 0, 2)})
	}
	return p
}

// CheckUndo is Check with a history of imports, later writes and undos in any order
// (docs/internals/spec/semantics.md, rule 35). At the end it undoes the remaining imports.
func CheckUndo(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	s := session{model: oracle.New(), target: target, world: UndoWorld()}
	for _, w := range s.world.Setup() {
		s.write(w)
	}
	apply := func(w *protocol.Write) {
		undo := w.Remove != nil && w.Remove.Undo
		if p, ok := target.(Previewer); ok && undo {
			s.preview(p, w.Remove)
		}
		if s.write(w); undo {
			s.sweep()
		}
	}
	write := func(t *rapid.T) {
		for range rapid.IntRange(1, 4).Draw(t, "writes") {
			apply(s.world.RandomUndoWrite(t))
		}
	}
	t.Repeat(map[string]func(*rapid.T){
		"write": write, "write again": write, "write once more": write,
		"other": func(t *rapid.T) {
			if r, ok := target.(Reopener); ok && seldom(t, "reopen") {
				s.reopen(r)
			} else if seldom(t, "retention") {
				keep := pick(t, "keep", []string{"1q", "1y", "none"})
				s.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Keep: keep}}}})
			}
			s.askSome(t)
		},
	})
	for _, m := range s.model.Imports().Imports {
		apply(&protocol.Write{Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: m.ID, Undo: true}})
	}
	if s.sweep(); s.failure != "" {
		t.Fatal(s.failure)
	}
}
