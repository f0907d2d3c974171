package timeindex

import "testing"

// use looks up a column as a query does, and reports whether it was cached or could be added.
func use(c *Cache, number int) bool { return useKind(c, columnKind, number) }

func useKind(c *Cache, of kind, number int) bool {
	const bytes = 10_000
	k := key{name: name{kind: of, column: number}}
	if load[column](c.find(&k, 1, true), 0) != nil {
		return true
	}
	s := c.create(k, 1)
	if !c.admits(s, 0, bytes) {
		return false
	}
	c.put(s, 0, new(column), bytes)
	return true
}

func TestPartsInUseAreNotDisplaced(t *testing.T) {
	c := NewCache(30_000, func() {})
	for range 3 * idleAfter {
		if !use(c, 0) || !use(c, 1) || use(c, 2) {
			t.Fatal("the first two columns did not keep their place")
		}
	}
	for range idleAfter {
		use(c, 0)
		use(c, 2)
	}
	if !use(c, 0) || !use(c, 2) || use(c, 1) {
		t.Error("the idle column did not make room")
	}
}

func TestResultsDisplaceTheOldestColumn(t *testing.T) {
	c := NewCache(30_000, func() {})
	use(c, 0)
	use(c, 1)
	if !useKind(c, resultsKind, 0) || !use(c, 1) || use(c, 0) {
		t.Error("the results did not take the place of the first column")
	}
	if !useKind(c, resultsKind, 1) || useKind(c, resultsKind, 2) || !useKind(c, resultsKind, 0) {
		t.Error("results in use did not keep their place")
	}
}

func TestAgeFreesUnusedParts(t *testing.T) {
	c := NewCache(30_000, func() {})
	use(c, 0)
	one := c.Bytes()
	use(c, 1)
	c.Age()
	use(c, 0)
	if c.Age(); c.Bytes() != one {
		t.Errorf("%d bytes remain, want the %d of the column in use", c.Bytes(), one)
	}
	if c.Age(); c.Bytes() != 0 {
		t.Errorf("%d bytes remain without any use", c.Bytes())
	}
}

func TestStatesOfKnowledge(t *testing.T) {
	declared := []int64{70, 60, 50, 40, 30, 20, 10, 65} // by entry, from 1
	k := newKnowledge(len(declared) + 1)
	var times []int64
	for i, known := range declared {
		times = k.add(int32(i+1), known, times)
	}
	type history struct{ entry, known int }
	histories, states := map[int32]history{}, map[history]int32{}
	for i, from := range declared {
		for now := from; now < 80; now++ {
			h, state := history{entry: i + 1}, k.state(int32(i+1), now)
			for _, known := range declared[:i] {
				if known <= now {
					h.known++
				}
			}
			if state == noState && h.known >= maxEarlyStates && h.known < i {
				continue
			}
			if other, ok := histories[state]; ok && other != h {
				t.Fatalf("state %d stands for %v and %v", state, other, h)
			}
			histories[state], states[h] = h, state
		}
	}
	if len(states) != len(histories) || len(states) != k.count()-1 {
		t.Errorf("%d histories have %d of %d states", len(states), len(histories), k.count()-1)
	}
}

func TestMonthsYieldToOtherPartsAndDoNotChurn(t *testing.T) {
	c := NewCache(48_000, func() {})
	useMonth := func(number int) bool { return useKind(c, monthColumnKind, number) }
	if !useMonth(0) || !useMonth(1) || !useMonth(2) || useMonth(3) {
		t.Fatal("three months did not fill their two thirds of the limit")
	}
	for range 2 * idleAfter {
		if useMonth(3) {
			t.Fatal("a month was displaced after a short pause")
		}
	}
	useMonth(0)
	useMonth(1)
	useMonth(2)
	if !use(c, 0) || !use(c, 1) || useMonth(0) || !useMonth(2) {
		t.Error("the columns did not take the place of the oldest month")
	}
}
