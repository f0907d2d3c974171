package importer

import "testing"

func TestHashSet(t *testing.T) {
	const n = 100_000
	s := hashSet{limit: n}
	for i := range uint64(n) {
		if s.add(i * 0x9e3779b97f4a7c15) {
			t.Fatalf("%d was known before it was added", i)
		}
	}
	for i := range uint64(n) {
		if !s.add(i * 0x9e3779b97f4a7c15) {
			t.Fatalf("%d is not known", i)
		}
	}
	if s.used != n || !s.full() {
		t.Errorf("%d used, full %v; want %d, true", s.used, s.full(), n)
	}
	for range 2 {
		if s.add(12345) {
			t.Error("a full set took one more")
		}
	}
	if size := len(s.slots); size*8 > n*22 {
		t.Errorf("%d slots for %d entries: more than 22 bytes each", size, n)
	}
}
