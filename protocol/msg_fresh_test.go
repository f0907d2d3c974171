package protocol

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
)

var releaseBefore = AllFeatures() &^ FeatureSetOf(FeatureRelease08)

func TestOnlyRankingsOfTopicsAndSelectionsLeaveOutByDefault(t *testing.T) {
	selection, one := Selection{Topic: "t", Kind: "k"}, Selection{Topic: "t", Kind: "k", Subject: "a"}
	for i, tt := range []struct {
		q         Query
		leavesOut bool
	}{
		{&Snapshot{Topic: "t"}, true},
		{&Snapshot{Topic: "t", Fresh: FreshCurrent}, true},
		{&Snapshot{Topic: "t", Fresh: FreshNone}, false},
		{&Snapshot{Subjects: []string{"a"}}, false},
		{&Snapshot{Subjects: []string{"a"}, Fresh: FreshCurrent}, false},
		{&SelectSnapshot{Selection: selection}, true},
		{&SelectSnapshot{Selection: selection, Fresh: FreshNone}, false},
		{&SelectSnapshot{Selection: one}, false},
		{&SelectPeriod{Selection: selection}, false},
	} {
		before, needed := tt.q.AppendTo(nil), NeedsFreshSpelled(tt.q)
		SpellFresh(tt.q)
		if changed := !bytes.Equal(before, tt.q.AppendTo(nil)); changed != needed {
			t.Errorf("case %d: changed = %v, but needed = %v", i, changed, needed)
		}
		needsFeature := tt.q.Op().RequestFeatures(tt.q) != 0
		if LeavesOut(tt.q) != tt.leavesOut || needsFeature != tt.leavesOut {
			t.Errorf("case %d is sent as %+v", i, tt.q)
		}
	}
	checkError(t, CheckFresh("5d"), CodeBadRequest, "set from")
}

func TestAnOlderNodeGetsARankingWithoutFresh(t *testing.T) {
	requests := func(fresh string) (all map[Op]Message) {
		snapshot := &Snapshot{Topic: "t", Fresh: fresh}
		selected := &SelectSnapshot{Selection: Selection{Topic: "t", Kind: "k"}, Notices: true, Fresh: fresh}
		return map[Op]Message{
			OpSnapshot: snapshot, OpSelectSnapshot: selected, OpWatch: NewWatch(snapshot),
			OpPage:    &Page{Op: OpSelectSnapshot, Query: selected.AppendTo(nil), Cursor: "c"},
			OpPrepare: &Prepare{Op: OpSnapshot, Query: snapshot.AppendTo(nil)},
			OpScreen:  &Screen{Fresh: FreshNone},
		}
	}
	for op, m := range requests(FreshCurrent) {
		if got, err := op.WithoutFresh(m.AppendTo(nil)); err != nil || !bytes.Equal(got, requests("")[op].AppendTo(nil)) {
			t.Errorf("%s is sent as %x, %v", op, got, err)
		}
	}
	_, err := OpWatch.WithoutFresh(requests("5d")[OpWatch].AppendTo(nil))
	checkError(t, err, CodeBadRequest, "fresh")
}

// Clients send a request of this feature to an older node, after WithoutFresh. Any other field
// would make that node close the connection.
func TestFreshIsTheOnlyRequestFieldOfItsFeature(t *testing.T) {
	var check func(g *gates, of reflect.Type)
	check = func(g *gates, of reflect.Type) {
		for of.Kind() != reflect.Struct {
			of = of.Elem()
		}
		for _, f := range g.fields {
			field := of.Field(f.index)
			isFresh := field.Name == "Fresh" && slices.Contains([]string{"Snapshot", "SelectSnapshot"}, of.Name())
			if f.feature&^releaseBefore != 0 && !isFresh {
				t.Errorf("%s.%s: the transport must reject this field for an older node", of.Name(), field.Name)
			}
			if f.inner.all != 0 {
				check(&f.inner, field.Type)
			}
		}
	}
	for op := range requestGates {
		if g := &requestGates[op]; g.all != 0 {
			check(g, g.messageType)
		}
	}
}

func TestOlderClientsGetNoCountOfSubjectsLeftOut(t *testing.T) {
	responses := func(leftOut int, screenIn, groupsIn Op) (ops []Op, all []Message) {
		screen := &ScreenResult{Universe: 3, Unknown: 1, LeftOut: leftOut}
		groups := &GroupList{Universe: 3, LeftOut: leftOut}
		return []Op{OpScreen, OpBacktest, OpGroups, OpGroups, OpPage, OpPage}, []Message{
			screen, screen, groups, &GroupList{Dates: []GroupDate{{At: 1, LeftOut: leftOut}}},
			&PageResult{Result: screen.AppendTo(nil), Op: OpScreen, LeftOutIn: screenIn},
			&PageResult{Result: groups.AppendTo(nil), LeftOutIn: groupsIn},
		}
	}
	ops, whole := responses(2, OpScreen, OpGroups)
	_, plain := responses(0, 0, 0)
	for i, op := range ops {
		for have, want := range map[FeatureSet][]byte{AllFeatures(): whole[i].AppendTo(nil), releaseBefore: plain[i].AppendTo(nil)} {
			if m, err := op.Downgrade(whole[i], have); err != nil || !bytes.Equal(m.AppendTo(nil), want) {
				t.Errorf("case %d: a node sends %+v, %v", i, m, err)
			}
			if got, err := op.DowngradePayload(whole[i].AppendTo(nil), have); err != nil || !bytes.Equal(got, want) {
				t.Errorf("case %d: a gateway sends %x, want %x; %v", i, got, want, err)
			}
		}
	}
}

func TestAWatchEventCarriesTheCountOfSubjectsLeftOut(t *testing.T) {
	old := &ScreenResult{Rows: []ScreenRow{{Subject: "a"}}, LeftOut: 1}
	for _, next := range []*ScreenResult{{Rows: old.Rows, LeftOut: 2}, {Rows: []ScreenRow{{Subject: "b"}}, LeftOut: 3}} {
		for _, from := range []*ScreenResult{nil, old} {
			if page, err := DiffPages(from, next).Apply(from); err != nil || page.LeftOut != next.LeftOut {
				t.Errorf("the page is %+v, %v; want %+v", page, err, next)
			}
		}
	}
}
