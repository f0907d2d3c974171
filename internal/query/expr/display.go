package expr

// A computed column has no entry in the catalog that gives its unit and format. This file infers
// both from the expression. Where no rule applies, as for a product, the result is the zero
// Display, which shows a plain number.

// Display is the unit and the display format of a value, in the notation of the catalog.
type Display struct{ Unit, Format string }

// percentage is the display of a fraction such as a growth rate.
var percentage = Display{Format: "0.0%"}

// Display infers how to show the values of the expression. For example, growth is a percentage, and
// a sum of revenues has the unit of revenue. The callback displayOfName returns the Display of an
// indicator or a column. Its table argument is empty unless the expression qualifies the name.
func (t *Tree) Display(displayOfName func(table, name string) Display) Display {
	return t.root.display(displayOfName)
}

// display returns the Display of a node.
func (n *node) display(displayOfName func(table, name string) Display) Display {
	switch n.op {
	case opName:
		return displayOfName(n.table, n.name)
	case opSubtract:
		if n.args[0].op == opDivide && n.args[1].op == opNumber && n.args[1].value == 1 {
			return percentage // The form a / b - 1 is a relative change.
		}
		return sharedDisplay(n.args, displayOfName)
	case opAdd, opNegate:
		return sharedDisplay(n.args, displayOfName)
	case opCall:
		return n.callDisplay(displayOfName)
	}
	return Display{}
}

// displayRule says how the results of a function are shown. The empty rule shows them as plain
// numbers.
type displayRule string

const (
	// asPercent shows a fraction as a percentage.
	asPercent displayRule = "percent"
	// likeFirst uses the Display of the first argument.
	likeFirst displayRule = "first"
	// likeAll uses the Display of the arguments if they all agree.
	likeAll displayRule = "all"
	// likeRest is like likeAll, but ignores the first argument, which is the condition of if.
	likeRest displayRule = "rest"
)

// callDisplay applies the displayRule of the function that a node calls.
func (n *node) callDisplay(displayOfName func(table, name string) Display) Display {
	switch n.fn.display {
	case asPercent:
		return percentage
	case likeAll:
		return sharedDisplay(n.operands(), displayOfName)
	case likeRest:
		return sharedDisplay(n.args[1:], displayOfName)
	case likeFirst:
		return n.withoutKey().args[0].display(displayOfName)
	}
	return Display{}
}

// sharedDisplay returns the Display that all operands have, or the zero value if they differ. It
// ignores literals.
func sharedDisplay(operands []*node, displayOfName func(table, name string) Display) (shared Display) {
	found := false
	for _, n := range operands {
		if n.op == opNegate {
			n = n.args[0]
		}
		if n.op == opNumber || n.op == opMissing {
			continue
		}
		d := n.display(displayOfName)
		if found && d != shared {
			return Display{}
		}
		shared, found = d, true
	}
	return shared
}
