package subjects

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// cluster is a Writer that fails after some writes. A subject's name stands for its history.
type cluster struct {
	byKey  map[string]*protocol.Subject
	writes int
}

var errCrash = errors.New("crash")

func (c *cluster) list(_ context.Context, _ *protocol.ListSubjects, list *protocol.SubjectList) error {
	list.Subjects = slices.Collect(maps.Values(c.byKey))
	return nil
}

func (c *cluster) UpdateSubjects(_ context.Context, updates []protocol.SubjectUpdate) error {
	for _, u := range updates {
		c.byKey[u.Key].Tags = u.Tags
	}
	return nil
}

func (c *cluster) Rename(_ context.Context, from, to string) error {
	if c.writes == 0 {
		return errCrash
	}
	if c.byKey[to] != nil {
		return fmt.Errorf("%s would be merged into %s", from, to)
	}
	c.writes--
	c.byKey[to] = c.byKey[from]
	c.byKey[to].Key = to
	delete(c.byKey, from)
	return nil
}

func TestTheNextStartCompletesAnInterruptedSwap(t *testing.T) {
	for renames := range 3 {
		c := &cluster{writes: renames, byKey: map[string]*protocol.Subject{"A": {Key: "A", Name: "one"}, "B": {Key: "B", Name: "two"}}}
		d := NewDirectory("companies", c.list)
		if err := d.Settle(t.Context(), c, map[string]string{"1": "A", "2": "B"}); err != nil {
			t.Fatal(err)
		}
		if err := d.Assign(t.Context(), c, map[string]string{"1": "B", "2": "A"}); !errors.Is(err, errCrash) {
			t.Fatalf("a swap with %d renames: %v", renames, err)
		}
		c.writes = 10
		d = NewDirectory("companies", c.list)
		if err := d.Settle(t.Context(), c, nil); err != nil {
			t.Fatal(err)
		}
		got := []string{d.Key("1"), d.Key("2"), d.Key("3"), c.byKey["A"].Name, c.byKey["B"].Name}
		if want := []string{"B", "A", "companies~3", "two", "one"}; !slices.Equal(got, want) {
			t.Errorf("after %d renames: got %q, want %q", renames, got, want)
		}
	}
}

func TestMovesCountOnlyWhatOutdatesAKey(t *testing.T) {
	c := &cluster{writes: 9, byKey: map[string]*protocol.Subject{"A": {Key: "A"}, "B": {Key: "B"}}}
	d := NewDirectory("companies", c.list)
	d.Key("2")
	for _, step := range []struct {
		id, key string
		moves   bool
	}{{"1", "A", false}, {"2", "B", true}, {"1", "C", true}, {"1", "C", false}} {
		before := d.Moves()
		if err := d.Settle(t.Context(), c, map[string]string{step.id: step.key}); err != nil || (d.Moves() > before) != step.moves {
			t.Errorf("%+v: %d moves, %v", step, d.Moves()-before, err)
		}
	}
}

func TestTheCompanyThatTradesGetsTheTicker(t *testing.T) {
	c := &cluster{writes: 99, byKey: map[string]*protocol.Subject{"A": {Key: "A", Name: "older"}, "B": {Key: "B", Name: "newer"}}}
	d := NewDirectory("companies", c.list)
	assign := func(step string, wanted map[string]string, holder, aside string) {
		t.Helper()
		if err := d.Assign(t.Context(), c, wanted); err != nil {
			t.Fatal(err)
		}
		if c.byKey["B"].Name != holder || c.byKey[aside] == nil {
			t.Fatalf("%s: %s has B, want %s; the keys are %q, want %s among them", step, c.byKey["B"].Name, holder, slices.Sorted(maps.Keys(c.byKey)), aside)
		}
	}
	assign("at first", map[string]string{"1": "A", "2": "B"}, "newer", "A")
	assign("while both trade", map[string]string{"1": "B"}, "newer", "B~1")
	d.NoteDelisted("2", true)
	assign("after a delisting", map[string]string{"2": "B"}, "older", "B~2")

	c.byKey["B~2"].Status = protocol.StatusDelisted
	d = NewDirectory("companies", c.list)
	if err := d.Settle(t.Context(), c, nil); err != nil {
		t.Fatal(err)
	}
	assign("after a restart", nil, "older", "B~2")
	d.NoteDelisted("2", false)
	assign("after a relisting", map[string]string{"2": "B"}, "newer", "B~1")
}
