package screen

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
)

// TestKeptProgramsAreBoundedInMemory keeps programs of long windows, which take a thousand times
// the memory of their texts: whoever may ask could make a node hold a gigabyte of them.
func TestKeptProgramsAreBoundedInMemory(t *testing.T) {
	s := screenPrograms{switches: new(caches.Switches)}
	const each = maxProgramBytes / 10
	for i := range 30 {
		for range 2 { // as two screens do that are parsed at the same time
			s.keep(fmt.Sprintf("%02d", i), &screenProgram{bytes: each - keptProgramBytes - 2})
		}
		if s.bytes != len(s.byShape)*each || len(s.byShape) != min(i+1, 10) {
			t.Fatalf("after %d shapes %d are kept, and count as %d bytes", i+1, len(s.byShape), s.bytes)
		}
	}
}

func TestUnitsCountWhileKeptProgramsLinkThem(t *testing.T) {
	s := screenPrograms{switches: new(caches.Switches)}
	popular := &screenProgram{bytes: 1}
	s.keep("popular", popular)
	for i := range 100 {
		unit := &screenProgram{bytes: maxProgramBytes / 10}
		s.keep(fmt.Sprint("unit ", i), unit)
		s.keep(fmt.Sprint("screen ", i), &screenProgram{units: []*screenProgram{popular, unit, unit}})
		alive := map[*screenProgram]bool{}
		for _, p := range s.byShape {
			alive[p] = true
			for _, unit := range p.units {
				alive[unit] = true
			}
		}
		bytes := 0
		for p := range alive {
			bytes += p.keptBytes
		}
		if s.bytes != bytes || bytes > maxProgramBytes {
			t.Fatalf("after %d screens %d bytes are alive, and count as %d", i+1, bytes, s.bytes)
		}
	}
}
