package engine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// mustStrictly applies a strict write.
func (s splitPair) mustStrictly(w *protocol.Write) {
	s.t.Helper()
	w.Level = protocol.StrictLevel
	s.must(w)
}

// renameAsFeed renames a subject as a feeder does.
func (s splitPair) renameAsFeed(from, to string) {
	s.t.Helper()
	s.mustStrictly(&protocol.Write{Rename: &protocol.Rename{From: from, To: to, Fence: protocol.Fence{Feed: "companies", Cursor: "1"}}})
}

// definitionsOf returns a formula and a saved screen that name two subjects.
func definitionsOf(first, second string) protocol.Table {
	return protocol.Table{Name: "px",
		Formulas: []protocol.Formula{{ID: "pair", Expression: fmt.Sprintf("10 * of(%q, close) + of(%q, close)", first, second)}},
		Screens: []protocol.SavedScreen{{Name: "listed", Screen: protocol.Screen{
			Subjects: []string{first}, Columns: []protocol.ScreenColumn{{Of: "close"}, {Of: "pair"}}, Fresh: protocol.FreshNone}}},
	}
}

// openDefinedPair returns shards whose definitions name a and b, which have the values 1 and 2.
func openDefinedPair(t *testing.T) splitPair {
	s := openSplitPair(t, "")
	s.must(valued(daysOf("a", 1), 1))
	s.must(valued(daysOf("b", 1), 2))
	s.must(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{definitionsOf("a", "b")}}})
	s.must(&protocol.Write{Feed: &protocol.FeedWrite{Name: "companies", Cursor: "1"}})
	s.expectDefinitions("a", "b")
	return s
}

func valued(w *protocol.Write, value float64) *protocol.Write {
	w.Put.Reports[0].Values[0] = value
	return w
}

// expectDefinitions checks the keys in the definitions of each shard, and that they still read the
// two companies, before and after a restart.
func (s splitPair) expectDefinitions(first, second string) {
	s.t.Helper()
	want := definitionsOf(first, second)
	for shard := range s.shares {
		version := s.shares[0].Catalog().Version
		for range 2 {
			c := s.shares[shard].Catalog()
			if got := c.Tables[0]; !slices.Equal(got.Formulas, want.Formulas) || !got.Screens[0].Equal(&want.Screens[0]) || c.Version != version {
				s.t.Errorf("shard %d has %+v and %+v in version %d of %d", shard, got.Formulas, got.Screens, c.Version, version)
			}
			var r protocol.ScreenResult
			if err := s.shares[shard].Screen(&protocol.Screen{Saved: "listed"}, &r); err != nil {
				s.t.Fatal(err)
			}
			if len(r.Rows) != 1 || r.Columns[0].Numbers[0] != 1 || r.Columns[1].Numbers[0] != 12 {
				s.t.Errorf("shard %d returns %+v", shard, r)
			}
			if err := s.reopen(shard); err != nil {
				s.t.Fatal(err)
			}
		}
	}
}

func TestDefinitionsKeepTheirCompanyWhenAFeedTakesItsKey(t *testing.T) {
	for name, w := range map[string]*protocol.FeedWrite{
		"by a report":  {Put: *valued(daysOf("a", 1), 7).Put},
		"by a subject": {Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a"}}}},
	} {
		t.Run(name, func(t *testing.T) {
			s := openDefinedPair(t)
			s.renameAsFeed("a", "new")
			s.expectDefinitions("a", "b")
			s.mustStrictly(&protocol.Write{Feed: w})
			s.expectDefinitions("new", "b")
		})
	}
}

func TestDefinitionsFollowTheRenamesOfAFeed(t *testing.T) {
	for name, c := range map[string]struct{ renames, first, second string }{
		"swap":         {"a>a~1 b>a a~1>b", "b", "a"},
		"chain":        {"a>a~1 b>a a~1>c", "c", "a"},
		"reuse":        {"a>a~1 companies~3>a", "a~1", "b"},
		"reuse undone": {"a>a~1 companies~3>a a>a~3 a~1>a", "a", "b"},
	} {
		t.Run(name, func(t *testing.T) {
			s := openDefinedPair(t)
			s.must(valued(daysOf("companies~3", 1), 7))
			for rename := range strings.FieldsSeq(c.renames) {
				from, to, _ := strings.Cut(rename, ">")
				s.renameAsFeed(from, to)
			}
			s.expectDefinitions(c.first, c.second)
		})
	}
}

func TestAWriteOfAnOlderLevelChangesNoDefinition(t *testing.T) {
	s := openDefinedPair(t)
	s.renameAsFeed("a", "new")
	version := s.shares[0].Catalog().Version
	s.must(daysOf("a", 1))
	s.must(&protocol.Write{Rename: &protocol.Rename{From: "b", To: "b~2"}})
	if got := s.shares[0].Catalog().Version; got != version {
		t.Errorf("the catalog has version %d, want %d", got, version)
	}
}

func TestAFormulaThatOutgrowsItsLimitIsRejectedUntilItIsShortened(t *testing.T) {
	s := openDefinedPair(t)
	full := definitionsOf("a", "b")
	full.Formulas[0].Expression = fmt.Sprintf("%-*s", min(syntax.MaxBytes, protocol.MaxTextLen), full.Formulas[0].Expression)
	s.must(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{full}}})
	s.renameAsFeed("a", "new")
	s.mustStrictly(&protocol.Write{Feed: &protocol.FeedWrite{Put: *daysOf("a", 1).Put}})
	if err := s.reopen(0); err != nil {
		t.Fatal(err)
	}
	err := s.shares[0].Screen(&protocol.Screen{Saved: "listed"}, new(protocol.ScreenResult))
	if err == nil || !strings.Contains(err.Error(), "formula px.pair") {
		t.Errorf("got %v, want an error that names the formula", err)
	}
	s.must(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{definitionsOf("new", "b")}}})
	s.expectDefinitions("new", "b")
}

func TestShardsRejectDeletingAnImportThatReusedAKey(t *testing.T) {
	s := openDefinedPair(t)
	s.renameAsFeed("a", "new")
	reuse := &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "a"}}},
		ReuseKeys: true, Import: protocol.ImportID{1}}
	s.mustStrictly(&protocol.Write{Subjects: reuse})
	s.mustStrictly(undoably(1, 7, daysOf("a", 1)))
	s.mustStrictly(undoably(2, 8, daysOf("b", 2)))
	deleting := func(id byte) *protocol.Write {
		return &protocol.Write{Level: protocol.StrictLevel, Remove: &protocol.Remove{Kind: protocol.RemoveImport, Import: protocol.ImportID{id}}}
	}
	s.rejects(deleting(1), protocol.CodeBadRequest, "undo the import instead")
	s.must(deleting(2))
	s.mustStrictly(undoing(1))
	s.expect("new:1 b:2")
}
