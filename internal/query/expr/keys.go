package expr

import (
	"math"
	"slices"
	"strings"
)

// The function of() evaluates an expression for another subject, which its first argument names by
// key. In of(tag("currency"), close), that key is computed for each row. This file compiles and
// evaluates such computed keys.
//
// The language cannot build arbitrary texts, so every possible key is known before a run: it is an
// attribute or a tag of a subject, or a literal, possibly in lower case. A KeySource describes one
// such possibility. Caches, watches and shards use the sources to find the other subjects without
// evaluating the expression.

// KeyOrigin says what kind of data a KeySource reads.
type KeyOrigin uint8

// These are the origins of computed keys.
const (
	// FromAttribute is the attribute KeySource.Attribute.
	FromAttribute KeyOrigin = iota
	// FromTag is a tag of the kind KeySource.Text.
	FromTag
	// FromLiteral is KeySource.Text itself, which is empty for the literal "missing".
	FromLiteral
	// FromConstant is any text among the constants of the run.
	FromConstant
)

// KeySource is one place from which a computed key can take its text. A set supplies its first
// text.
type KeySource struct {
	Origin    KeyOrigin
	Attribute Attribute
	Text      string
	// Lower is true if the key is the text in lower case.
	Lower bool
	// Foreign is true if the source is read inside of(), and so possibly from a subject outside the
	// universe.
	Foreign bool
}

// Key converts a text of the source to the key of a subject.
func (k KeySource) Key(text string) string {
	if k.Lower {
		return strings.ToLower(text)
	}
	return text
}

// String returns the attribute or the tag kind as an expression spells it.
func (k KeySource) String() string {
	if k.Origin == FromTag {
		return canonicalText(&node{op: opTag, name: k.Text})
	}
	return attributes[k.Attribute].name
}

// computedKey is the compiled key of a call to of(). It embeds a window only to reuse the code that
// evaluates the arguments of windows. That window has no walk, and its only argument computes the
// key. The argument runs on the rows of the call itself, and not on the other subject.
type computedKey struct {
	window
	// sources has at least one element.
	sources []KeySource
}

// computedKey returns the expression of the key in a call to of(). It returns nil for any other
// node, and for a literal key, which is in n.name instead of n.args.
func (n *node) computedKey() *node {
	if n.callsFunction(fnOf) && len(n.args) == 2 {
		return n.args[0]
	}
	return nil
}

// withoutKey returns a call with only the arguments that are evaluated at its steps.
func (n *node) withoutKey() *node {
	if n.computedKey() == nil {
		return n
	}
	bare := *n
	bare.args = n.args[1:]
	return &bare
}

// compileKey compiles the computed key of a window, if it has any, and moves it from w.keyTree to
// w.key. It reports whether the key varies between subjects.
func (c *compiler) compileKey(w *window, ctx evalContext) (varies bool, err error) {
	n := w.keyTree
	if n == nil {
		return false, nil
	}
	w.keyTree = nil
	w.key = &computedKey{window: window{args: new(instructionList)}}
	list := w.key.args
	c.emitInto(list, ctx.pass, func() {
		var v compiledValue
		v, err = c.keyText(n, ctx)
		if err == nil {
			varies = v.varies
			list.outputs = []int32{c.asNumber(v, ctx)}
		}
	})
	if err != nil {
		return false, err
	}
	list.assignRegisters()
	insideOf := slices.Contains(c.enclosingWalks, OtherSubject)
	return varies, c.addSources(w.key, n, KeySource{Foreign: insideOf})
}

// keyText compiles a computed key as a text.
func (c *compiler) keyText(n *node, ctx evalContext) (compiledValue, error) {
	if c.measure(n).acrossUniverse {
		return compiledValue{}, c.fail(n, ErrType, "found a function of the universe inside of, expected an expression of one subject")
	}
	if n.op == opMissing {
		return c.missingValue(Text, ctx), nil
	}
	v, err := c.compileNode(n, ctx)
	if err != nil {
		return v, err
	}
	switch {
	case v.typ == Set:
		v.typ, v.id = Text, c.emit(ctx, codeFirstText, Text, v.id)
	case v.typ != Text:
		err = c.fail(n, ErrType, `found %s, expected the key of a subject: of("us:QQQ", x) or of(tag("currency"), x)`, v.typ)
	}
	return v, err
}

// addSources adds to key.sources every place from which the node can take its text. The node must
// have compiled to a text or a set. The parameter source arrives with only the flags Lower and
// Foreign, which the enclosing calls have set.
func (c *compiler) addSources(key *computedKey, n *node, source KeySource) error {
	switch {
	case n.op == opCall:
		// A function passes on the text of one of its arguments, but never the text of a key in
		// of(), or of the condition of if.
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
		// The origin stays FromAttribute, which is the zero value.
		source.Attribute, _ = attributeOf(n.name)
		if source.Attribute.OfReport() {
			return c.fail(n, ErrType, "found %s, which describes a report, "+
				"expected a key from a tag, a text or an attribute of the subject", n.name)
		}
	case n.op == opName:
		// An indicator is never a text, so the name refers to a column of the query.
		defer func(item int) { c.item = item }(c.item)
		c.item = c.namedItem(n)
		return c.addSources(key, c.items[c.item].Tree.root, source)
	case n.op == opTag:
		source.Origin, source.Text = FromTag, strings.Clone(n.name)
	case n.op == opText && n.formulaTable == nil:
		// A literal of the query can differ between the runs of one program.
		source.Origin = FromConstant
	default:
		// The node is a literal of a formula, or "missing".
		source.Origin, source.Text = FromLiteral, strings.Clone(n.name)
	}
	key.sources = appendNew(key.sources, source)
	return nil
}

// RowKeys holds the computed key of each row of a walk.
type RowKeys struct {
	// numbers holds a number for the key of each row, and the field texts translates it back.
	numbers []float64
	texts   *textInterner
}

// At returns the key of a row, or "" if the key is missing.
func (r *RowKeys) At(row int) string {
	if n := r.numbers[row]; !math.IsNaN(n) {
		return r.texts.sets[int(n)][0]
	}
	return ""
}

// keyState is the working memory of a computedKey.
type keyState struct {
	windowState
	rows RowKeys
}

// keyStateOf returns the keyState of a window, and allocates it on first use.
func (m *Machine) keyStateOf(state *windowState) *keyState {
	if state.key == nil {
		state.key = &keyState{rows: RowKeys{texts: &m.interner}}
	}
	return state.key
}

// windowOfBlock computes a window for the rows of a block. If the window has a computed key, it
// computes the keys first.
func (m *Machine) windowOfBlock(w *window, state *windowState, blockIndex int, b *Block, dst []float64) []float64 {
	if w.key != nil {
		key := m.keyStateOf(state)
		list := w.key.args
		f := m.readyFrame(&key.frame, list)
		m.runBlock(f, list, blockIndex, b)
		key.rows.numbers = f.numbers[list.outputs[0]]
		// The last instruction of the list packs the key.
		pack := &list.instructions[len(list.instructions)-1]
		if keys := f.columns[pack.inputs[0]]; keys != nil && w.walk.Table == NoTable {
			return m.windowByKey(w, state, b, keys, dst)
		}
	}
	if reported, ok := w.currentRows(b); ok {
		return m.lastOfBlock(w, state, blockIndex, b, reported, dst)
	}
	return m.computeWindow(w, state, b.Source, dst)
}

// windowByKey computes a call to of() whose keys are a cached column, and whose result depends on
// nothing but the key. It walks from one member of each key, and copies its result to the others.
func (m *Machine) windowByKey(w *window, state *windowState, b *Block, keys *TextColumn, dst []float64) []float64 {
	state.open = zeroed(state.open, len(dst))
	for i := range keys.rows {
		for first := range new(keys.rows[i].And(b.Members)).Rows {
			state.open[first] = true
			break
		}
	}
	fillMissing(dst)
	m.beginWalk(w, state)
	m.walk(w, state, b.Source, state.open, dst)
	for i := range keys.rows {
		var value float64
		for row := range new(keys.rows[i].And(b.Members)).Rows {
			if state.open[row] {
				value = dst[row]
			}
			dst[row] = value
		}
	}
	return dst
}

// windowOfSteps is like windowOfBlock, but computes the window for every step of an outer window at
// once.
func (m *Machine) windowOfSteps(w *window, state *windowState, steps Steps, dst []float64) []float64 {
	if w.key == nil {
		return m.computeWindow(w, state, steps, dst)
	}
	key := m.keyStateOf(state)
	m.evaluateArguments(&w.key.window, &key.windowState, steps)
	// The keys are in m.values, which computeWindow overwrites, so move them to a spare buffer.
	key.rows.numbers = m.borrow(len(dst))
	copy(key.rows.numbers, m.values[0])
	m.computeWindow(w, state, steps, dst)
	m.spare = append(m.spare, key.rows.numbers)
	key.rows.numbers = nil
	return dst
}

// keyVectors returns the working memory for computing the keys of the list's windows, in numbers
// for each step (see Walk.Vectors). A key needs one number for itself, and one for each window
// inside it. The keys are computed one at a time, so the result is a maximum and not a sum.
func (il *instructionList) keyVectors() (most int) {
	for _, w := range il.windows {
		if w.key != nil {
			most = max(most, 1+len(w.key.args.windows)+w.key.args.keyVectors())
		}
	}
	return most
}
