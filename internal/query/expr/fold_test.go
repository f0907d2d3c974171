package expr_test

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
)

// nameCounter is a universe that counts how often its blocks supply texts.
type nameCounter struct {
	*universe
	expr.Source
	reads int
}

func (n *nameCounter) Block(i int) (expr.Block, error) {
	b, err := n.universe.Block(i)
	n.Source, b.Source = b.Source, n
	return b, err
}

func (n *nameCounter) Texts(a expr.Attribute, dst []string) []string {
	n.reads++
	return n.Source.Texts(a, dst)
}

func TestConditionsThatParametersDecideReadNothing(t *testing.T) {
	world := &screen.World{Tables: tables, Subjects: []*screen.Subject{stranger}}
	for _, c := range []struct {
		where, decided, open string
		passes               bool // when it is decided
	}{
		{`$x is missing or subject = $x`, `null`, `"x"`, true},
		{`a > 0 and (lower(subject) contains lower($x) or $x is missing)`, `""`, `"X"`, true},
		{`not ($x is not missing and subject != $x)`, `null`, `"x"`, true},
		{`coalesce(subject = $x, a > 0)`, `null`, `"x"`, true},
		{`subject = "x" and $x`, `false`, `true`, false},
		{`subject = "x" and $x > 3`, `3`, `4`, false},
		{`if($x, a, if(subject = "x", 1, 0)) > 0`, `true`, `false`, true},
		{`subject in $x`, `[]`, `["w", "x"]`, false},
	} {
		machines := map[string]*expr.Machine{} // by shape, so that one machine runs both ways
		for _, value := range slices.Repeat([]string{c.decided, c.open}, 2) {
			u := &nameCounter{universe: &universe{catalog: catalog{world}, size: 1}}
			passed, err := runCondition(u, machines, c.where, `{"x": `+value+`}`)
			if open := value == c.open; err != nil || passed != (open || c.passes) || (u.reads > 0) != open {
				t.Errorf("%s with %s: passed: %t, after %d reads (%v)", c.where, value, passed, u.reads, err)
			}
		}
	}
}

func runCondition(u *nameCounter, machines map[string]*expr.Machine, where, params string) (passed bool, err error) {
	var shape expr.Shape
	if shape.Params, err = expr.ParseParams(params); err != nil {
		return false, err
	}
	if err := shape.Add(where); err != nil {
		return false, err
	}
	m := machines[string(shape.Key)]
	if m == nil {
		tree, err := expr.Bind(where, shape.Params)
		if err != nil {
			return false, err
		}
		program, err := expr.Compile(u, []expr.Item{{Tree: tree, Where: true}})
		if err != nil {
			return false, err
		}
		m = expr.NewMachine(program)
		machines[string(shape.Key)] = m
	}
	m.Begin(shape.Constants)
	err = m.Finish(u, func(_ int, r *expr.Results) error {
		passed = r.Passed(0) != expr.Bits{}
		return nil
	})
	return passed, err
}
