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

func TestImportWarnsOfReplacedTags(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		target.warnsOnce("subject,topics\nD,x\nE,x\nD,y\n", "")
		target.warnsOnce("subject,tag.j,tag.k\nD,x,\nD,,y\n", "")
		target.warnsOnce("subject,tag.j,tag.k\nD,x,\nD,,y\nD,z,\n", `rows of 1 subjects replace each other's tags, such as "x" of D`)
	})
}

func TestImportWarnsOfTagsThatLongFormatDrops(t *testing.T) {
	target, _ := nodeTarget(t, server.Options{})
	for rows, want := range map[string]string{
		"A,2024,x,1,large,\nA,2024,y,2,tech,\n":                            "",
		"B,2024,x,1,,\nC,2024,x,1,,p\nB,2024,y,2,,q\nC,2024,y,2,,q\n":      `of 2 subjects, and only the first row counts, so "q" of B`,
		"D,2024,x,1,large;tech,p\nD,2024,y,2,tech,\n":                      "",
		"E,2023,x,1,a,p\nE,2024,x,1,a,p\nE,2023,y,2,a,p\nE,2024,y,2,a,p\n": "",
	} {
		target.warnsOnce("subject,report_date,id,v,topics,tag.k\n"+rows, want, "-indicator", "id", "-value", "v")
	}
}
