package membership

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/cluster/registry"
)

func TestPeersAreRememberedUntilTheyAreReplaced(t *testing.T) {
	type list = []registry.Record
	a, b, c := registry.Record{ID: "a", Native: "a:1"}, registry.Record{ID: "b", Native: "b:1", Shard: 1}, registry.Record{ID: "c", Native: "c:1", Shard: 1}
	moved := registry.Record{ID: "c", Native: "c:2", Shard: 1}
	var remembered list
	for _, step := range []struct {
		name         string
		listed, want list
	}{
		{"all start", list{a, b, c}, list{a, b, c}},
		{"a shard stops", list{a}, list{a, b, c}},
		{"a new node is not ready", list{a, {ID: "d", Shard: 1}}, list{a, b, c}},
		{"a node returns", list{c}, list{a, b, c}},
		{"a node moves", list{moved}, list{a, moved}},
	} {
		if remembered = remember(remembered, step.listed); !slices.Equal(remembered, step.want) {
			t.Fatalf("%s: got %v, want %v", step.name, remembered, step.want)
		}
	}
}
