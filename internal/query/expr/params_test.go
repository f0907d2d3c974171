package expr

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestWhatPeopleType(t *testing.T) {
	for typed, want := range map[string]string{
		"a > .5 AND NOT b < 10B Or NOT (c = 1.1M)": "a > 0.5 and not b < 1e+10 or not c = 1.1e+06",
		"a NOT IN (1k, 2亿) and b IS NOT MISSING":   "a not in (1000, 2e+08) and b is not missing",
		"name CONTAINS 'O''Neil, $x'":              `name contains "O'Neil, $x"`,
		"AND AND OR":                               "AND and OR",
		"max(a, 52w)":                              "", `tag("a") = "b"`: "", `topic not in ("a")`: "", `(tag("a")) != "b"`: `tag("a") != "b"`, "log(a)": "", "sum(a, last 1y)": "",
		"last(last, 5d)": "", "eom(a, 1m)": "", "cross(a, b)": "", "argmin(a, 5d, 2, ties = first)": "", "argmax(a, 5d, ties = last)": "argmax(a, 5d)",
		"count(by = a > 1)": "", "min(a, by = `status`)": "", `pct(a, by = status = "x")`: "", "pct(a, by = (status))": "pct(a, by = status)",
	} {
		if tree, err := Parse(typed); err != nil || tree.String() != want && (want != "" || tree.String() != typed) {
			t.Errorf("%s is %v (%v)", typed, tree, err)
		}
	}
	for _, old := range []string{"NOT - 1 > AND", "NOT not in (IN, OR)", "NOT.AND > px.IS", "corr(ASC, DESC)", "MISSING is missing", "mean(a, 10m)",
		`name = "a's $b AND 1B"`, `rank(a, by = tag("b")) = 1`, "px.topic = log + last", "score(a > 1, ties = first)", "count(by = status) + change"} {
		if tree, err := Parse(old); err != nil || tree.String() != old {
			t.Errorf("%s is %v (%v)", old, tree, err)
		}
	}
}

// structure spells a tree without the values and types of its parameters.
func structure(n *node) string {
	if n.fromParameter != nil {
		return "$" + n.fromParameter.name
	}
	var args []string
	for _, arg := range n.args {
		args = append(args, structure(arg))
	}
	return fmt.Sprint(n.op, n.table, n.name, n.value, n.span, args)
}

func TestNoParameterChangesTheStructure(t *testing.T) {
	syntax := rapid.SampledFrom([]string{`"`, "'", "`", " or ", "name != ", ")", "(", ",", "$a", "secret.x", `\`, "\x00", "\uFFFD", "missing", "1y", "-"})
	text := rapid.OneOf(rapid.StringN(1, 20, -1), rapid.Map(rapid.SliceOfN(syntax, 1, 9), func(s []string) string { return strings.Join(s, "") }))
	types := []*rapid.Generator[any]{text.AsAny(), rapid.Float64().AsAny(), rapid.Bool().AsAny(), rapid.Just[any](nil), rapid.Just[any](""),
		rapid.Just[any](map[string]string{"date": "2024-02-29"}), rapid.SliceOfN(text, 1, 400).AsAny(), rapid.SliceOfN(rapid.Float64(), 1, 400).AsAny()}
	var expression func(t *rapid.T, depth int) string
	expression = func(t *rapid.T, depth int) string {
		if depth == 0 {
			return rapid.SampledFrom([]string{"$a", "$a", "$b", "name", "2", `"$a"`}).Draw(t, "leaf")
		}
		form := rapid.SampledFrom([]string{"(%s = %s)", "(%s ^ %s)", "(%s-%s)", "(NOT %s or %s)", "(%s in $a and %s)", "mean(%s + %s, 5d)", "max(%s, %s)"})
		return fmt.Sprintf(form.Draw(t, "form"), expression(t, depth-1), expression(t, rapid.IntRange(0, depth-1).Draw(t, "depth")))
	}
	rapid.Check(t, func(t *rapid.T) {
		source, a, b := expression(t, 3), rapid.SampledFrom(types).Draw(t, "a"), rapid.SampledFrom(types).Draw(t, "b")
		want, _ := Bind(source, Placeholders(source))
		var shapes [2]Shape
		for i := range shapes {
			object, _ := json.Marshal(map[string]any{"a": a.Draw(t, "a"), "b": b.Draw(t, "b")})
			params, err := ParseParams(string(object))
			got, bindErr := Bind(source, params)
			if err != nil || bindErr != nil || structure(got.root) != structure(want.root) {
				t.Fatalf("%s with %s is %v (%v, %v)", source, object, got, err, bindErr)
			}
			if shapes[i].Params = params; shapes[i].Add(source) != nil || !slices.Equal(shapes[i].Constants, got.constants) {
				t.Fatalf("%s with %s: the shape has %v, the tree %v", source, object, shapes[i].Constants, got.constants)
			}
		}
		if !bytes.Equal(shapes[0].Key, shapes[1].Key) {
			t.Fatalf("%s: values of the same types need different programs", source)
		}
	})
}

func FuzzParams(f *testing.F) {
	for _, seed := range []string{`{"a":["x","\u0000"]}`, `{"a":[{"date":"2020-01-01"}]}`, `{"a":[1,"x"]}`, `{"a":[[1]]}`, `{"a":1e999}`, `[`, `{"a":{}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, object string) {
		params, err := ParseParams(object)
		if err != nil || object == "" {
			return
		}
		var values map[string]any
		if err := json.Unmarshal([]byte(strings.TrimPrefix(object, "\uFEFF")), &values); err != nil || len(values) != len(params) {
			t.Fatalf("%q has %d parameters, but is %v (%v)", object, len(params), values, err)
		}
		for _, p := range params {
			items, _ := values[p.name].([]any)
			for _, item := range items {
				if text, ok := item.(string); ok && !newItemSet(packedList(p.Text)).has(text) {
					t.Errorf("%q lacks %q", object, text)
				}
			}
		}
	})
}
