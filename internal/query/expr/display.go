package expr

// Display is the unit and the display format of a value, as the catalog has them.
type Display struct{ Unit, Format string }

// percentage is the display of a fraction such as a growth rate.
var percentage = Display{Format: "0.0%"}

// Display returns how the expression's values are shown, as far as the expression tells: growth is
// a percentage, and a sum of revenues is money. named returns the display of a name; its table is
// "" unless the expression qualifies it.
func (t *Tree) Display(named func(table, name string) Display) Display {
	return t.root.display(named)
}

func (n *node) display(named func(table, name string) Display) Display {
	switch n.op {
	case opName:
		return named(n.table, n.name)
	case opSubtract:
		if n.args[0].op == opDivide && n.args[1].op == opNumber && n.args[1].value == 1 {
			return percentage // a relative change
		}
		return sharedDisplay(n.args, named)
	case opAdd, opNegate:
		return sharedDisplay(n.args, named)
	case opCall:
		return n.callDisplay(named)
	}
	return Display{}
}

// displayRule says how the results of a function are shown; "" = as plain numbers.
type displayRule string

const (
	asPercent displayRule = "percent"
	likeFirst displayRule = "first" // as its first argument is
	likeAll   displayRule = "all"   // as all its arguments are, if they agree
	likeRest  displayRule = "rest"  // the same, without the first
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

// sharedDisplay returns the display of the operands if they all have the same. Literals take that
// of the others.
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
