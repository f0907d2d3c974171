package screen

import (
	"strconv"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
)

// A back-test asks for the columns of all its dates before it reads the first.
func TestDerivedColumnsInUseOutlastThoseOfEarlierDates(t *testing.T) {
	const chunks, dates = 20, 100
	c := columnCache{switches: new(caches.Switches), limit: 1_000}
	at := func(date int) *derivedColumn {
		return c.derivedColumn(&derivedKey{shared: strconv.Itoa(date)}, chunks, true)
	}
	popular, once := at(-1), at(-2)
	for first := 0; first < 20*dates; first += dates {
		var ahead []*derivedColumn
		for i := range dates {
			ahead = append(ahead, at(first+i))
		}
		for i := range dates {
			if at(first+i) != ahead[i] || at(-1) != popular {
				t.Fatalf("a column in use was evicted before date %d", first+i)
			}
		}
	}
	if at(-2) == once {
		t.Error("nothing was evicted")
	}
	c.derivedColumn(&popular.key, 10*chunks, true) // the table has grown
	size := 0
	for _, d := range c.derived.byLastUse() {
		size += d.size()
	}
	if c.derived.size != size || size > c.limit*pointersPerView {
		t.Errorf("columns of size %d are counted as %d", size, c.derived.size)
	}
}

func TestFindingADerivedColumnDoesNotAllocate(t *testing.T) {
	c, key := columnCache{switches: new(caches.Switches), limit: 1_000}, derivedKey{shared: "inputs", derivedID: derivedID{id: "formula"}}
	want := c.derivedColumn(&key, 20, true)
	allocations := testing.AllocsPerRun(10, func() {
		if c.derivedColumn(&key, 20, false) != want {
			t.Error("the column was not found")
		}
	})
	if allocations != 0 {
		t.Errorf("%v allocations", allocations)
	}
}
