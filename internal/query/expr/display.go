package expr

// Display is the unit and the display format of a value, in the notation of the catalog.
type Display struct{ Unit, Format string }

// percentage is the display of a fraction such as a growth rate.
var percentage = Display{Format: "0.0%"}

// Display infers how to show the values of the expression. For example, growth is a percentage, and
// a sum of revenues has the unit of revenue. The callback named returns the Display of a name. Its
// table argument is empty unless the expression qualifies the name.
func (t *Tree) Display(named func(table, name string) Display) Display {
	return t.root.display(named)
}

func (n *node) display(named func(table, name string) Display) Display {
	switch n.op {
	case opName:
		return named(n.table, n.name)
	case opSubtract:
		if n.args[0].op == opDivide && n.args[1].op == opNumber && n.args[1].value == 1 {
			return percentage // The form a / b - 1 is a relative change.
		}
		return sharedDisplay(n.args, named)
	case opAdd, opNegate:
		return sharedDisplay(n.args, named)
	case opCall:
		return n.callDisplay(named)
	}
	return Display{}
}

// displayRule says how the results of a function are shown. The empty rule shows them as plain
// numbers.
type displayRule string

const (
	asPercent displayRule = "percent"
	// likeFirst uses the Display of the first argument.
	likeFirst displayRule = "first"
	// likeAll uses the Display of the arguments if they all agree.
	likeAll displayRule = "all"
	// likeRest is like likeAll, but ignores the first argument.
	likeRest displayRule = "rest"
)

func (n *node) callDisplay(named func(table, name string) Display) Display {
	switch n.fn.display {
	case asPercent:
		return percentage
	case likeAll:
		return sharedDisplay(n.operands(), named)
	case likeRest:
		return sharedDisplay(n.args[1:], named)
	case likeFirst:
		return n.withoutKey().args[0].display(named)
	}
	return Display{}
}

// sharedDisplay returns the Display that all operands have, or the zero value if they differ. It
// ignores literals.
func sharedDisplay(operands []*node, named func(table, name string) Display) (shared Display) {
	found := false
	for _, n := range operands {
		if n.op == opNegate {
			n = n.args[0]
		}
		if n.op == opNumber || n.op == opMissing {
			continue
		}
		d := n.display(named)
		if found && d != shared {
			return Display{}
		}
		shared, found = d, true
	}
	return shared
}
