package command

import (
	"bytes"
	"strings"
	"testing"
)

func TestHelpExplainsTheTermsOfAGlossary(t *testing.T) {
	for _, c := range []struct {
		args   string
		status int
		want   string
	}{
		{"help functions", 0, "all functions\n"},
		{"help mean", 0, "about mean\n"},
		{"help MEAN", 0, "about mean\n"},
		{"help functions mean", 0, "about mean\n"},
		{"help", 0, "usage: prog\n"},
		{"help group run", 0, "usage: prog group run"},
		{"help group", 0, "run it\n\ngroup is also a function: see help functions group.\n"},
		{"help functions group", 0, "about group\n"},
		{"help maen", 2, `unknown command "maen"; did you mean "mean"?; prog help lists the commands`},
		{"help function", 2, `did you mean "functions"?`},
		{"help completoin", 2, `did you mean "completion"?`},
		{"help functions maen", 2, `unknown function "maen"; did you mean "mean"?; help functions lists them`},
		{"help mean x", 2, `unexpected argument "x"`},
		{"__complete help m", 0, "\nmean\n"},
		{"__complete help functions m", 0, "group\nmean\n"},
	} {
		root := testRoot(&call{})
		AddGlossary(root, &Glossary{
			Name: "functions", Noun: "function", Terms: []string{"group", "mean"}, Normalize: strings.ToLower,
			List:    func() string { return "all functions\n" },
			Explain: func(term string) string { return "about " + term + "\n" },
		})
		var out bytes.Buffer
		status := Main(t.Context(), root, strings.Fields(c.args), Streams{Out: &out, Err: &out})
		if status != c.status || !strings.Contains(out.String(), c.want) {
			t.Errorf("%s: status %d, %q; want %d, %q", c.args, status, &out, c.status, c.want)
		}
	}
}
