package expr

// Program.Inputs reports which tables, indicators and subjects a whole program reads. Its lists are
// in order of first use, and shards must agree on that order even if one shard has compiled the
// query and another has linked it from units (link.go). A compiled program reads for all of its
// stages first, then for its last pass, and then for its derived columns. The inputs are therefore
// collected separately for these three phases. A linked program lists the first phase of all its
// units, then the second, and then the third, which gives the same order.

// phaseInputs holds what a program reads in each of three phases: its stages, its last pass, and
// its derived columns and sections. The elements are not real derived columns. They have that type
// only for its methods addInputs and include, which accumulate inputs.
type phaseInputs [3]derivedColumn

// inputsByPhase collects the inputs of a program, including the inputs of its units.
func (p *Program) inputsByPhase() (phases phaseInputs) {
	stages, lastPass, derived := &phases[0], &phases[1], &phases[2]
	for i, pass := range p.passes {
		if i < len(p.passes)-1 {
			stages.addInputs(pass)
		} else {
			lastPass.addInputs(pass)
		}
	}
	for i := range p.derived {
		derived.addInputs(p.derived[i].instructionList)
	}
	for _, s := range p.sections {
		derived.include(&derivedColumn{inputs: s.Inputs()})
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
// Messages between shards depend on the order of the lists. A linked program has the same order
// that Compile would give, provided that at most one of its units has functions of the universe.
func (p *Program) Inputs() Inputs {
	var all derivedColumn
	for _, phase := range p.inputsByPhase() {
		all.include(&phase)
		// include does not carry this flag over.
		all.inputs.Sections = all.inputs.Sections || phase.inputs.Sections
	}
	return all.inputs
}
