package versions

import "testing"

func TestTableRemembersTheNewestChange(t *testing.T) {
	var v Table
	a, b, topic := []Dependency{Catalog, Subject("a")}, []Dependency{Catalog, Subject("b")}, []Dependency{Catalog, Topic("a")}
	v.Set(5, []Dependency{Subject("a")})
	if v.Unchanged(a, 4) || !v.Unchanged(a, 5) || !v.Unchanged(b, 4) || !v.Unchanged(topic, 4) {
		t.Error("a change of subject a at index 5 is not that of it alone")
	}
	v.Set(7, []Dependency{Catalog})
	if v.Unchanged(b, 6) || !v.Unchanged(b, 7) {
		t.Error("a change of the catalog at index 7 is not one of everything")
	}
	v.SetAll(9)
	if v.Unchanged(topic, 8) || !v.Unchanged(topic, 9) {
		t.Error("a change of everything at index 9 is not one of a topic")
	}
}

func TestTableDecodesWhatWasAppended(t *testing.T) {
	var from, to Table
	from.SetAll(3)
	from.Set(5, []Dependency{Subject("a")})
	text := from.AppendTo(nil)
	if err := to.Decode(text[1:]); err == nil || !to.Unchanged([]Dependency{Subject("a")}, 0) {
		t.Errorf("a byte is missing: error %v, and something has changed", err)
	}
	if err := to.Decode(text); err != nil {
		t.Fatal(err)
	}
	on := []Dependency{Subject("a")}
	if to.Unchanged(on, 4) || !to.Unchanged(on, 5) || to.Unchanged([]Dependency{Topic("t")}, 2) {
		t.Error("the versions are not those that were appended")
	}
}
