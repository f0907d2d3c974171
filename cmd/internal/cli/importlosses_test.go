package cli

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/server"
)

// warnsOnce checks the dry run of a file and the import of a pipe. With want "" neither may warn.
func (i importTarget) warnsOnce(text, want string, args ...string) {
	i.t.Helper()
	for _, source := range [][]string{{tempFile(i.t, "rows", text), "-dry-run"}, {"-"}} {
		status, out := i.pipe(text, append(append(source, "-cadence", "day"), args...)...)
		if status != 0 || !strings.Contains(out, want) || strings.Count(out, "warning") != min(len(want), 1) {
			i.t.Errorf("%.200q: status %d, want %q in: %s", text, status, want, out)
		}
	}
}

func TestImportWarnsOfReplacedTopicsAndTags(t *testing.T) {
	const dated = "subject,effective,topics\n"
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		for _, c := range [][2]string{
			{"subject,topics\nA,large\nB,large\nA,large\n", ""},
			{"subject,topics\nA,tech\nA,large;tech\n", ""},
			{"subject,topics\nA,tech\nB,tech\nC,tech\n", `2 subjects lose a topic, such as "large" of A`},
			{"subject,topics\nD,x\nE,x\nD,y\n", `rows of 1 subjects replace each other's topics or tags, such as "x" of D`},
			{"subject,tag.j,tag.k\nD,x,\nD,,y\n", ""},
			{"subject,tag.j,tag.k\nD,x,\nD,,y\nD,z,\n", "rows of 1 subjects"},
			{dated + "F,,x\nF,2020-01-01,y\n", ""},
			{dated + "F,2020-01-01,y\nF,,x\n", ""},
			{dated + "F,2021-01-01,z\n", `1 subjects lose a topic, such as "y" of F`},
			{dated + "F,2022-01-01,;\n", ""},
			{"subject,topics\nF,x;new\n", `only until their first dated change of topics, such as "new" of F`},
		} {
			target.warnsOnce(c[0], c[1])
		}
		target.output("", 0, "", "import", "-table", "t", "-create", csvOf(t, "subject,topics", "s%d,x", 0, 3_500))
		target.output("", 0, "3000 subjects lose", "import", "-table", "t", "-create", csvOf(t, "subject,topics", "s%d,y", 500, 4_000))
	})
}

func TestImportWarnsOfTopicsAndTagsThatLongFormatDrops(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	for rows, want := range map[string]string{
		"A,2024,x,1,large,\nA,2024,y,2,tech,\n":                            `of 1 subjects, and only the first row counts, so "tech" of A`,
		"B,2024,x,1,,\nC,2024,x,1,,p\nB,2024,y,2,,q\nC,2024,y,2,,q\n":      `of 2 subjects, and only the first row counts, so "q" of B`,
		"D,2024,x,1,large;tech,p\nD,2024,y,2,tech,\n":                      "",
		"E,2023,x,1,a,p\nE,2024,x,1,a,p\nE,2023,y,2,a,p\nE,2024,y,2,a,p\n": "",
	} {
		target.warnsOnce("subject,report_date,id,v,topics,tag.k\n"+rows, want, "-indicator", "id", "-value", "v")
	}
}
