package expr

import (
	"slices"
	"strings"
)

// The key in of() may be computed for each row. No function builds a new text, so all
// keys that can occur are known before a run: they are attributes of subjects, or literals. Caches,
// watches and shards find the other subjects from these sources, without evaluating anything.

// KeyOrigin is a kind of KeySource.
type KeyOrigin uint8

// The origins of computed keys.
const (
	FromAttribute KeyOrigin = iota
	FromTag                 // of the kind Text
	FromLiteral             // Text itself, which is empty for the literal missing
	FromConstant            // any text among the constants of the run
)

// KeySource is something from which a computed key can take its text. A set gives its first text.
type KeySource struct {
	Origin    KeyOrigin
	Attribute Attribute
	Text      string
	Lower     bool // the key is the text in lower case
	Foreign   bool // it is read inside of(), so perhaps from a subject outside the universe
}

// Key returns the key that a text of the source gives.
func (k KeySource) Key(text string) string {
	if k.Lower {
		return strings.ToLower(text)
	}
	return text
}

// String returns an attribute or a kind of tag as expressions spell it.
func (k KeySource) String() string {
	if k.Origin == FromTag {
		return spelled(&node{op: opTag, name: k.Text})
	}
	return attributes[k.Attribute].name
}

// computedKey is the compiled key of a call to of(). Its window has no walk: the only
// argument runs on the rows of the call itself.
type computedKey struct {
	window
	sources []KeySource // at least one
}

// key returns the computed key of a call to of(). It is nil for any other node.
func (n *node) key() *node {
	if n.op == opCall && n.fn.id == fnOf && len(n.args) == 2 {
		return n.args[0]
	}
	return nil
}

// withoutKey returns a call with only the arguments that are evaluated at its steps.
func (n *node) withoutKey() *node {
	if n.key() == nil {
		return n
	}
	bare := *n
	bare.args = n.args[1:]
	return &bare
}

// compileKey replaces the tree of a window's key, if it has one, by its instructions. It reports
// whether the key varies between subjects.
func (c *compiler) compileKey(w *window, at context) (varies bool, err error) {
	n := w.keyTree
	if n == nil {
		return false, nil
	}
	w.keyTree, w.key = nil, &computedKey{window: window{args: new(code)}}
	list := w.key.args
	c.into(list, at.pass, func() {
		var v value
		if v, err = c.keyText(n, at); err == nil {
			varies, list.kept = v.varies, []int32{c.asNumber(v, at)}
		}
	})
	if err != nil {
		return false, err
	}
	list.assign()
	return varies, c.addSources(w.key, n, KeySource{Foreign: slices.Contains(c.walks, OtherSubject)})
}

// keyText compiles a computed key as a text.
func (c *compiler) keyText(n *node, at context) (value, error) {
	if c.measure(n).across {
		return value{}, c.fail(n, ErrType, "found a function of the universe inside of, expected an expression of one subject")
	}
	if n.op == opMissing {
		return c.nothing(Text, at), nil
	}
	v, err := c.node(n, at)
	switch {
	case err != nil:
	case v.typ == Set:
		v.typ, v.id = Text, c.emit(at, codeLeast, Text, v.id)
	case v.typ != Text:
		err = c.fail(n, ErrType, `found %s, expected the key of a subject: of("us:QQQ", x) or of(tag("currency"), x)`, v.typ)
	}
	return v, err
}

// addSources adds the sources of a node that has compiled to a text or a set. source has the flags
// that follow from the calls around the node.
func (c *compiler) addSources(key *computedKey, n *node, source KeySource) error {
	switch {
	case n.op == opCall:
		args := n.withoutKey().args
		if n.fn.Name == "if" {
			args = args[1:]
		}
		source.Lower = source.Lower || n.fn.Name == "lower"
		source.Foreign = source.Foreign || n.fn.id == fnOf
		for _, arg := range args {
			if err := c.addSources(key, arg, source); err != nil {
				return err
			}
		}
		return nil
	case n.op == opName && isAttribute(n):
		source.Attribute, _ = attributeOf(n.name)
		if source.Attribute.OfReport() {
			return c.fail(n, ErrType, "found %s, which describes a report, expected a key from a tag, a text or an attribute of the subject", n.name)
		}
	case n.op == opName:
		defer func(item int) { c.item = item }(c.item)
		c.item = c.named(n)
		return c.addSources(key, c.items[c.item].Tree.root, source)
	case n.op == opTag:
		source.Origin, source.Text = FromTag, strings.Clone(n.name)
	case n.op == opText && n.home == nil:
		source.Origin = FromConstant
	default:
		source.Origin, source.Text = FromLiteral, strings.Clone(n.name)
	}
	key.sources = appendNew(key.sources, source)
	return nil
}

// RowKeys has the computed key of each row of a walk.
type RowKeys struct {
	numbers []float64
	texts   *packed
}

// At returns the key of a row; "" = it is missing.
func (r *RowKeys) At(row int) string {
	if n := r.numbers[row]; n == n {
		return r.texts.sets[int(n)][0]
	}
	return ""
}

// keyState is the working memory of a computedKey.
type keyState struct {
	windowState
	rows RowKeys
}

func (m *Machine) keyStateOf(state *windowState) *keyState {
	if state.key == nil {
		state.key = &keyState{rows: RowKeys{texts: &m.packed}}
	}
	return state.key
}

// windowOfBlock computes a window for the rows of a block, after their keys if it has any.
func (m *Machine) windowOfBlock(w *window, state *windowState, number int, b *Block, dst []float64) []float64 {
	if w.key != nil {
		key, list := m.keyStateOf(state), w.key.args
		f := m.ready(&key.frame, list)
		m.vary(f, list, number, b)
		key.rows.numbers = f.numbers[list.kept[0]]
	}
	return m.window(w, state, b.Source, dst)
}

// windowOfSteps is windowOfBlock for all steps of an outer window.
func (m *Machine) windowOfSteps(w *window, state *windowState, steps Steps, dst []float64) []float64 {
	if w.key == nil {
		return m.window(w, state, steps, dst)
	}
	key := m.keyStateOf(state)
	m.arguments(&w.key.window, &key.windowState, steps)
	key.rows.numbers = m.borrow(len(dst))
	copy(key.rows.numbers, m.values[0])
	m.window(w, state, steps, dst)
	m.spare, key.rows.numbers = append(m.spare, key.rows.numbers), nil
	return dst
}

// keyVectors returns how many numbers the keys of a list's windows need for each step. The keys
// are computed one after the other.
func (c *code) keyVectors() (most int) {
	for _, w := range c.windows {
		if w.key != nil {
			most = max(most, 1+len(w.key.args.windows)+w.key.args.keyVectors())
		}
	}
	return most
}
