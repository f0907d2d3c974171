package doctor

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/gatewayd"
	"github.com/kamaitachi/kamaitachi/cmd/internal/daemon/noded"
	"github.com/kamaitachi/kamaitachi/conf"
)

// start reports what -check-config finds, except in the areas in which another check has already
// reported the fault, with more detail.
func (p *program) start() {
	check := noded.Check
	if p.conf.Server.Mode == conf.Gateway {
		check = gatewayd.Check
	}
	earlier := p.r.Findings
	for _, fault := range check(p.conf) {
		reported := func(f Finding) bool {
			sameArea := f.About == fault.About || f.About == "data" && fault.About == "disk"
			return f.Of == p.of && sameArea && (f.Level == Problem || f.Level == Warning && p.runs && f.About == "disk")
		}
		if !slices.ContainsFunc(earlier, reported) {
			p.fault(fault.About, fault.Err, "correct the configuration; docs/reference/configuration.md lists every key")
		}
	}
	if p.conf.Server.Mode != conf.Gateway && p.conf.Memory.Limit > 0 {
		p.memory()
	}
}

// memory reports what a node's limit leaves for the data, or that the stored data needs more.
func (p *program) memory() {
	m, err := noded.Memory(p.conf)
	if err != nil {
		return // start has reported it
	}
	unchecked := ""
	if p.intact {
		if err := noded.CheckStoredData(p.conf); err != nil {
			p.fault("memory", err, "")
			return
		}
	} else if !p.runs && !p.isNew() {
		unchecked = "; whether the stored data fits was not checked"
	}
	p.ok("memory", "[memory] limit leaves %s for the data%s", size(m.Engine), unchecked)
}
