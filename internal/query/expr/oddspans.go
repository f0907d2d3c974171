package expr

// withoutOddSpans makes a value that subjects are selected or compared by missing if it depends on
// the span of a report whose type is among Catalog.OddTypes. It depends on a span through its own
// dimension, or through a comparison with a threshold. n is the expression of the value, and
// isSettled, which may be nil, exempts flows.
func (c *compiler) withoutOddSpans(n *node, v compiledValue, ctx evalContext, isSettled func(Table, Kind) bool) compiledValue {
	facts := c.spansOf(n)
	if isSettled != nil {
		facts.settle(isSettled)
	}
	if v.typ == Number {
		facts.compare(facts.dimension, WithThreshold)
	}
	for _, use := range facts.uses {
		if use.Comparison != WithThreshold {
			continue
		}
		for _, name := range c.catalog.OddTypes(use.Table.Slot) {
			v.id = c.emitSelect(ctx, v.typ, c.emitIsOdd(&use, name, ctx), missingRegister, v.id)
		}
	}
	return v
}

// emitIsOdd emits the condition that a use reads a report of a type, and that its span matters with
// the constants of the run.
func (c *compiler) emitIsOdd(use *SpanUse, reportType string, ctx evalContext) int32 {
	name := c.emitInstruction(ctx, instruction{code: codeImmediateText, bank: bankTexts, text: reportType})
	isOdd := c.emit(ctx, codeEqualText, Condition, c.compileAttribute(ReportType, use.Table, ctx).id, name)
	for _, i := range use.unlessZero {
		constant := c.emitInstruction(ctx, instruction{code: codeConstant, operand: i})
		isZero := c.emit(ctx, codeEqual, Condition, constant, c.immediate(0, ctx))
		isOdd = c.emitSelect(ctx, Condition, isZero, missingRegister, isOdd)
	}
	return isOdd
}
