package expr

import "slices"

// The history of a formula has a value for each report of a subject, as a screen on the day of that
// report would compute it. In a daily table, one run can compute many days: each row of its block
// is then a report, and stands for the subject on that day. This file tells which formulas allow
// that.

// History describes what a formula reads of other subjects, and whether its rows may be days.
type History struct {
	// OnePass is true if the rows of a block may be the days of one subject.
	OnePass bool
	// OthersColumns lists the indicators that are read inside of().
	OthersColumns []Column
}

// History analyses the formula, whose table has the given slot.
func (f *Formula) History(own int) History {
	h := History{OnePass: !f.program.AcrossUniverse()}
	for _, il := range f.program.passes {
		h.add(il, historyContext{own: own})
	}
	for i := range f.program.derived {
		h.add(f.program.derived[i].instructionList, historyContext{own: own})
	}
	return h
}

// historyContext describes the functions over time that enclose an instruction.
type historyContext struct {
	own int
	// onSteps is true inside any function, and ofOthers inside of().
	onSteps, ofOthers bool
	// leftTable is true inside a call to of() that visits no report of the formula's table.
	leftTable bool
}

func (h *History) add(il *instructionList, ctx historyContext) {
	for i := range il.instructions {
		in := &il.instructions[i]
		h.OnePass = h.OnePass && !ctx.needsOwnDay(in)
		if in.code == codeColumn && ctx.ofOthers {
			h.OthersColumns = appendNew(h.OthersColumns, Column{in.place.Table, in.operand})
		}
		w := in.window
		if w == nil {
			continue
		}
		if w.key != nil {
			h.add(w.key.args, ctx)
		}
		inner := ctx
		inner.onSteps = true
		if w.walk.Kind == OtherSubject {
			inner.ofOthers = true
			inner.leftTable = ctx.leftTable || w.walk.Table != ctx.own
		}
		h.add(w.args, inner)
	}
}

// needsOwnDay reports whether an instruction depends on the day in a way that steps do not carry.
func (h historyContext) needsOwnDay(in *instruction) bool {
	switch {
	case in.code == codeSection, in.place.Formula:
		return true
	case in.window != nil:
		// A history sees later corrections of its own table, which a walk from another table hides.
		return h.leftTable && in.window.walk.Table == h.own
	case slices.Contains([]opcode{codeValue, codeText, codeSet}, in.code):
		a := Attribute(in.operand)
		ofSubject := in.code == codeSet || !a.OfReport()
		return ofSubject && h.ofOthers || in.code == codeValue && a == At && h.onSteps
	}
	return false
}
