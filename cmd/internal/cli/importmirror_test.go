package cli

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// output runs a command on the target, and checks its status and a part of its output.
func (i importTarget) output(stdin string, status int, want string, args ...string) string {
	i.t.Helper()
	var out bytes.Buffer
	got := Main(append(args, i.flags...), Streams{In: strings.NewReader(stdin), Out: &out, Err: &out, Program: "kamaitachi"})
	if got != status || !strings.Contains(out.String(), want) {
		i.t.Fatalf("%v: status %d, want %d and %q in: %s", args, got, status, want, &out)
	}
	return out.String()
}

func TestMirrorMakesTheTableEqualToTheFile(t *testing.T) {
	const header = "subject,report_date,declare_date,x,y\n"
	const before = header + "A,2023-12-31,2024-03-01,100,1\nB,2023-12-31,2024-03-01,200,2\nC,2023-12-31,2024-03-01,300,3\nD,2023-12-31,2024-03-01,4,4\n"
	const after = header + "A,2023-12-31,2024-03-01,111,\nB,2023-12-31,2024-02-01,20,2\nD,2023-12-31,2024-03-01,4,4\n"
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		mirror := func(text string, status int, want string, args ...string) string {
			t.Helper()
			return target.output(text, status, want, append([]string{"import", "-", "-table", "t", "-create", "-mirror"}, args...)...)
		}
		export := func(table string) string { return target.output("", 0, "", "export", "-table", table) }
		rows := regexp.MustCompile(`(?m)^[A-D],.*$`)
		holds := func(want string) {
			t.Helper()
			if got := strings.Join(rows.FindAllString(export("t"), -1), "\n"); got != want {
				t.Fatalf("the table has\n%s\nwant\n%s", got, want)
			}
		}
		target.output(after, 0, "", "import", "-", "-table", "fresh", "-create")
		mirror(before, 0, "new table t")
		first, fresh := strings.Join(rows.FindAllString(export("t"), -1), "\n"), strings.Join(rows.FindAllString(export("fresh"), -1), "\n")

		mirror(after, 0, "would remove 2 of 4 stored reports, which the file lacks\n  B, report_date 2023-12-31, declare_date 2024-03-01", "-dry-run")
		mirror(header, 0, "needs -yes", "-dry-run")
		mirror(header+"A,2023-12-31,2024-03-01,5,5\n", 1, "lacks 3 of the 4 reports")
		mirror(after+"E,never,,1,1\n", 1, "nothing was written")
		holds(first)

		out := mirror(after, 0, "(1 new, 1 changed, 1 unchanged; 4 values changed)")
		holds(fresh)
		mirror(after, 0, "removed 0 of 3")
		target.output("", 0, "", "import", "-yes", "-undo", regexp.MustCompile(`[0-9a-f]{32}`).FindString(out))
		holds(first)

		mirror("subject,name\n", 0, "the attributes of 0 subjects differed", "-yes")
		mirror("subject,fiscal_year_end\nA,13\n", 0, "the attributes of 0 subjects differed", "-yes", "-max-errors", "1")
		holds(first)

		mirror(header, 0, "removed 4 of 4", "-yes")
		holds("")
		mirror(after, 2, "takes one file", "other.csv")
	})
}

func TestMirrorKeepsTheReportOfASkippedRow(t *testing.T) {
	const wide, long = "x,subject,report_date\n1,A,2023\n", "subject,report_date,id,v\nA,2023,x,1\nB,2023,y,5\n"
	const lines = `{"x":1,"subject":"A","report_date":"2023"}` + "\n"
	target, _ := nodeTarget(t, server.Options{})
	for n, c := range []struct {
		good, bad, unreadable string
		flags                 []string
	}{
		{wide + "21,B,2023\n", wide + "2?1,B,2023\n", wide + "21,B,20?3\n", nil},
		{lines + `{"x":21,"subject":"B","report_date":"2023"}` + "\n", lines + `{"x":"2?1","subject":"B","report_date":"2023"}` + "\n",
			lines + `{"x":21,"subj` + "\n", nil},
		{long + "B,2023,x,21\n", long + "B,2023,x,2?1\n", long + "B,20?3,x,21\n", []string{"-indicator", "id", "-value", "v"}},
		{"report_date,A,B\n2023,1,21\n", "report_date,A,B\n2023,1,2?1\n", "report_date,A,B\n2023,1,\n20?3,,21\n",
			[]string{"-columns", "subjects", "-indicator", "=x"}},
	} {
		table := fmt.Sprint("t", n)
		mirror := func(text string, status int, want string, args ...string) {
			t.Helper()
			target.output(text, status, want, slices.Concat([]string{"import", "-", "-table", table, "-create", "-mirror", "-max-errors", "1"}, c.flags, args)...)
		}
		export := func() string {
			return target.output("", 0, "", "query", "period", "-table", table, "-subjects", "A,B", "-ids", "x", "-from", "2000", "-o", "csv")
		}
		mirror(c.good, 0, "")
		before := export()
		mirror(c.bad, 0, "1 rejected")
		mirror(c.unreadable, 1, "add -yes")
		if after := export(); after != before || !strings.Contains(after, "21") {
			t.Errorf("%q: the table has\n%s\nwant\n%s", c.bad, after, before)
		}
		mirror(c.unreadable, 0, "1 rejected", "-yes")
		if after := export(); strings.Contains(after, ",21") {
			t.Errorf("%q with -yes: the table has\n%s", c.unreadable, after)
		}
	}
}

func TestMirrorKeepsTheAttributesOfASkippedRow(t *testing.T) {
	const rows = "subject,name,fiscal_year_end\nA,Alder,6\n"
	target, _ := nodeTarget(t, server.Options{})
	target.output(rows+"B,Birch,3\n", 0, "", "import", "-", "-table", "t", "-create")
	target.output(rows+"B,Birch,33\n", 0, "removed those of 0", "import", "-", "-table", "t", "-create", "-mirror", "-max-errors", "1")
	target.output("", 0, "Birch", "query", "subjects")
}

func TestACutNumberIsRejected(t *testing.T) {
	const start = "subject,report_date,x\nB,2023-12-31,"
	target, _ := nodeTarget(t, server.Options{})
	target.output(start+"77\nA,2023-12-31,123.45\n", 0, "", "import", "-", "-table", "t", "-create")
	for rest, cut := range map[string]bool{
		"77\nA,2023-12-31,12": true, "77\nA,2023-12-31,123.4": true, "77\nA,2023-12-31,12\n": false, "77\nA,2023-12-31,123.45": false,
		"77\nA,2023-12-31,99": false, "7\nA,2023-12-31,123.45": false, "77\nA,2023-12-31,123.45\nC,2023-12-31,1": false,
	} {
		status, want := 0, "checked"
		if cut {
			status, want = 1, "but 123.45 is stored"
		}
		for _, flags := range [][]string{{"-", "-mirror"}, {"-"}, {tempFile(t, "rows", start+rest)}} {
			args := append([]string{"import", "-table", "t", "-dry-run"}, flags...)
			target.output(start+rest, status, want, args...)
			target.output(start+rest, 0, "checked", append(args, "-yes")...)
		}
	}
	target.output(start+"77\nA,2023-12-31,12", 1, "truncated", "import", "-", "-table", "t")
	target.output("", 0, "123.45", "export", "-table", "t")
}

func TestStatusShowsFeeds(t *testing.T) {
	target, node := nodeTarget(t, server.Options{})
	w := &protocol.FeedWrite{Name: "pg", Cursor: "1", Status: protocol.FeedStatus{Error: "no slot", LagMillis: 1500, SlotBytes: 3 << 20}}
	if _, err := node.Feed(t.Context(), w); err != nil {
		t.Fatal(err)
	}
	if out := target.output("", 0, "feed pg: no slot", "status"); !regexp.MustCompile(`failing +1.5s +3.0 MiB +never`).MatchString(out) {
		t.Error(out)
	}
	target.output("", 0, `"state": "failing"`, "status", "-o", "json")
	target.output("", 0, "feed_slot_bytes_pg", "query", "stats")
}
