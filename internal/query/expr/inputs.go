package expr

// phaseInputs is what a program reads in its stages, in its last pass, and in its derived columns
// and sections.
type phaseInputs [3]derived

func (p *Program) inputsByPhase() (phases phaseInputs) {
	stages, last, rest := &phases[0], &phases[1], &phases[2]
	for i, pass := range p.passes {
		if i < len(p.passes)-1 {
			stages.addInputs(pass)
		} else {
			last.addInputs(pass)
		}
	}
	for i := range p.derived {
		rest.addInputs(p.derived[i].code)
	}
	for _, s := range p.sections {
		rest.include(&derived{inputs: s.Inputs()})
	}
	for _, u := range p.units {
		for i := range phases {
			phases[i].include(&u.Program.unitInputs[i])
		}
	}
	return phases
}

// Inputs returns what a program reads. Columns includes the formulas that the Source supplies.
//
// The order of the lists is part of the messages between shards. A linked program has the order
// that Compile would give, if at most one of its units has functions of the universe.
func (p *Program) Inputs() Inputs {
	var all derived
	for _, phase := range p.inputsByPhase() {
		all.include(&phase)
		all.inputs.Sections = all.inputs.Sections || phase.inputs.Sections
	}
	return all.inputs
}
