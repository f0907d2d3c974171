package expr

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/allocs"
)

func TestAlternatingLinkedProgramsReuseTheirMachines(t *testing.T) {
	linked := func(units int) *Program {
		p := new(Program)
		for range units {
			p.units = append(p.units, Unit{Program: new(Program)})
		}
		return p
	}
	var m Machine
	small, large := linked(2), linked(keptUnits)
	alternate := func() {
		m.Load(small)
		m.Load(large)
	}
	alternate()
	if n := allocs.PerRun(10, alternate); n != 0 {
		t.Errorf("%v allocations", n)
	}
	m.Load(linked(10 * keptUnits))
	if m.Load(small); len(m.units) != keptUnits {
		t.Errorf("%d machines are kept after a very large program", len(m.units))
	}
}
