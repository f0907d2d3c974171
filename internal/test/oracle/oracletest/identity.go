package oracletest

import (
	"fmt"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// identityKeys are so few that each soon has several holders in turn. One has a semicolon, which a
// tag cannot have, and one is too long for the short form of a key.
var identityKeys = []string{"a", "b", "c;d", "33:000001", "a key that is longer than sixteen bytes"}

// CheckIdentity is Check with a history of renames, swaps, joins, reused keys, deletes and undos,
// whose writes and queries often name former keys. The target must apply the rules of
// protocol.StrictLevel.
func CheckIdentity(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	s := &session{model: oracle.New(), target: target, world: &World{Keys: identityKeys[:3], Tagged: true}}
	for _, w := range s.world.Setup() {
		s.write(w)
	}
	s.write(s.world.quarters("finance", 0))
	s.world.Keys = identityKeys
	s.write(formulaOfKeys(identityKeys))
	write := func(t *rapid.T) {
		for _, w := range s.identityWrites(t) {
			if p, ok := target.(Previewer); ok && w.Remove != nil {
				s.preview(p, w.Remove)
			}
			s.write(w)
		}
	}
	t.Repeat(map[string]func(*rapid.T){
		"write": write, "write again": write, "write once more": write,
		"ask": func(t *rapid.T) {
			if r, ok := target.(Reopener); ok && seldom(t, "reopen") {
				s.reopen(r)
			}
			s.askSome(t)
		},
		"": s.askByKeys,
	})
	if s.sweep(); s.failure != "" {
		t.Fatal(s.failure)
	}
}

// identityWrites draws writes that change which subject a key names, or that name any key.
func (s *session) identityWrites(t *rapid.T) []*protocol.Write {
	keys := rapid.Permutation(identityKeys).Draw(t, "keys")
	current := func(i int) string { return s.model.CurrentKey(keys[i]) }
	rename := func(from, to string, reuse bool) *protocol.Write {
		return &protocol.Write{Rename: &protocol.Rename{From: from, To: to, ReuseKeys: reuse}}
	}
	id := protocol.ImportID{0: pick(t, "import", []byte{1, 2}), 15: 255}
	w := new(protocol.Write)
	switch pick(t, "kind", []string{"rename", "rename", "rename", "swap", "join", "reuse", "feed", "tag", "delete", "undo", "define", "other"}) {
	case "rename":
		w = rename(pick(t, "from", []string{current(0), current(0), keys[0]}), keys[1], often(t, "reuse"))
	case "swap":
		aside, last := pick(t, "aside", []string{"aside", "aside~1"}), pick(t, "last", []string{current(1), current(1), keys[2]})
		return []*protocol.Write{rename(current(0), aside, true), rename(current(1), current(0), true), rename(aside, last, true)}
	case "define":
		w = formulaOfKeys(keys)
	case "join":
		w.Rename = &protocol.Rename{From: current(0), To: pick(t, "into", []string{current(1), keys[1]}), Join: true}
	case "reuse":
		w.Subjects = &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: keys[0]}}},
			ReuseKeys: !seldom(t, "unsaid"), Import: id}
	case "feed":
		w.Feed = &protocol.FeedWrite{Put: *densePut(t, keys[:2])}
		w.Feed.Put.Table, w.Feed.Put.IDs, w.Feed.Put.Import, w.Feed.Put.Undoable = "1", nil, id, true
	case "tag":
		tags := []protocol.Tag{{Kind: oracle.FormerKind, Text: pick(t, "former key", []string{"", "a", "b", "c,d"})}}
		if seldom(t, "replace") {
			tags = append(tags, protocol.Tag{Kind: oracle.FormerKind})
		}
		w.Subjects = &protocol.PutSubjects{Import: id,
			Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: current(0), Tags: tags}, Set: protocol.FieldTags}}}
	case "delete":
		w.Remove = &protocol.Remove{Kind: protocol.RemoveSubjects, Subjects: keys[:1]}
	case "undo":
		w.Remove = &protocol.Remove{Kind: protocol.RemoveImport, Import: id, Undo: !seldom(t, "only reports")}
	default:
		w = s.world.RandomUndoWrite(t)
	}
	return []*protocol.Write{w}
}

// formulaOfKeys defines a formula that names two keys. It reads no indicator, so that other writes
// may delete any.
func formulaOfKeys(keys []string) *protocol.Write {
	f := protocol.Formula{ID: "of_keys", Expression: fmt.Sprintf("of(%q, 1) + of(%q, 2)", keys[0], keys[1])}
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "finance", Formulas: []protocol.Formula{f}}}}}
}

// askByKeys asks the same queries after each step, so that caches and watches meet each change of a
// key. Some of them differ only in their lists, which overlap.
func (s *session) askByKeys(t *rapid.T) {
	view := protocol.View{IDs: []string{"1001", "assets"}}
	columns := []protocol.ScreenColumn{{Of: "assets"}}
	for _, keys := range [][]string{identityKeys, identityKeys[:2], identityKeys[1:3]} {
		s.ask(&protocol.Snapshot{View: view, Subjects: keys})
		s.ask(&protocol.Screen{Subjects: keys, Columns: columns, Where: "assets > 1"})
		s.ask(&protocol.Screen{Only: keys, Columns: columns, Limit: 2})
	}
	s.ask(&protocol.Period{View: view, Subjects: identityKeys})
	s.ask(&protocol.Recent{View: view, Subjects: identityKeys[2:]})
	s.ask(&protocol.Screen{Columns: []protocol.ScreenColumn{{As: "other", Of: fmt.Sprintf("of(%q, assets)", pick(t, "of", identityKeys[:2]))}}})
}
