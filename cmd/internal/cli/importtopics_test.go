package cli

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// load imports a text into the table t, and fails on a warning about topics.
func (i importTarget) load(text string, args ...string) string {
	i.t.Helper()
	out := i.output("", 0, "", append([]string{"import", tempFile(i.t, "rows", text), "-table", "t", "-create"}, args...)...)
	if regexp.MustCompile(`warning.*topic`).MatchString(out) {
		i.t.Error(out)
	}
	return out
}

func TestImportsAddTopicsAndKeepTheirDates(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	target.members("subject,topic,from,to\nA,large,2024-01-01,\nB,large,,2022-01-01\nC,large,,\n", 0, "(3 new")
	want := func(topic, in2021, in2025 string) {
		t.Helper()
		wantMembers(t, n, topic, "2021-01-01", in2021)
		wantMembers(t, n, topic, "2025-01-01", in2025)
		wantMembers(t, n, "large", "2021-01-01", "B C")
		wantMembers(t, n, "large", "2025-01-01", "A C")
	}
	target.load("subject,topics\nA,tech\nB,tech\nA,large\nB,large\nC,oil\n")
	want("tech", "A B", "A B")
	for flag, topic := range map[string]string{"-check": "w1", "-replace": "w2", "-mirror": "w3"} {
		target.load("subject,report_date,x\nA,2024,1\nC,2024,1\n", "-topic", "="+topic, flag)
		want(topic, "A C", "A C")
	}
	target.load("subject,effective,name\nC,2023-01-01,Cedar\n", "-topic", "=renamed")
	want("renamed", "", "C")
	target.load("subject,report_date,id,v,topics\nC,2023,x,1,p\nC,2023,y,2,q\n", "-indicator", "id", "-value", "v")
	want("p", "C", "C")
	want("q", "C", "C")

	out := target.load("subject,topics\nA,oil\n")
	want("oil", "A C", "A C")
	target.output("", 0, "", "import", "-yes", "-undo", regexp.MustCompile(`[0-9a-f]{32}`).FindString(out))
	want("oil", "C", "C")
}

func TestWholeListsOfTopicsReplace(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	for _, flag := range []string{"-replace", "-mirror"} {
		target.load("subject,topics\nA,old\nZ,old\n")
		target.load("subject,topics\nA,x\nZ,old\nA,y\n", flag)
		for topic, want := range map[string]string{"old": "Z", "x": "A", "y": "A"} {
			wantMembers(t, n, topic, "2025-01-01", want)
		}
	}
	target.load("subject,effective,topics\nB,2022-01-01,y\nB,2022-01-01,old\nB,,x\n")
	wantMembers(t, n, "x", "2021-01-01", "A B")
	for topic, want := range map[string]string{"old": "B Z", "x": "A", "y": "A B"} {
		wantMembers(t, n, topic, "2025-01-01", want)
	}

	target.load("subject,name\nA,Alder\nZ,Zelkova\n", "-topic", "=watch")
	target.load("subject,name\nA,Alder\n", "-topic", "=watch", "-mirror")
	wantMembers(t, n, "watch", "2025-01-01", "A")
	wantMembers(t, n, "old", "2025-01-01", "B Z")
}

func TestAddedTopicsCountAgainstTheLimit(t *testing.T) {
	onlineAndOffline(t, func(t *testing.T, target importTarget) {
		target.output("", 0, "", "import", "-table", "t", "-create", csvOf(t, "subject,topics", "A,t%d", 0, protocol.MaxTopics))
		out := target.output("", 1, "would have 1025 topics", "import", "-table", "t", "-create", tempFile(t, "rows", "subject,topics\nB,x\nA,x\n"))
		if !strings.Contains(out, "nothing was written") {
			t.Error(out)
		}
	})
}

func TestConcurrentWritersKeepEachOthersTopics(t *testing.T) {
	_, n := nodeTarget(t, server.Options{})
	const writers = 16
	var running sync.WaitGroup
	for i := range writers {
		running.Go(func() {
			u := client.NewSubjectUpdate(protocol.Subject{Key: "A", Topics: []string{fmt.Sprint("t", i)}})
			if _, err := n.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}); err != nil {
				t.Error(err)
			}
		})
	}
	running.Wait()
	for i := range writers {
		wantMembers(t, n, fmt.Sprint("t", i), "2025-01-01", "A")
	}
}

func TestAListWithoutDaysKeepsStoredDates(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	const header = "subject,topic\n"
	target.members("subject,topic,from,to\nA,x,2024-01-01,\nB,x,,2022-01-01\nC,x,,\n", 0, "(3 new")
	target.members(header+"A,x\nD,x\n", 0, "(1 new, 0 changed, 1 unchanged)")
	target.members(header+"A,x\nD,x\n", 0, "1 members that the file lacks leave", "-mirror")
	target.members(header+"B,x\n", 1, "-member-from =DATE")
	target.members(header+"D,x\n", 1, "-member-as-of =DATE", "-mirror", "-yes")
	wantMembers(t, n, "x", "2021-01-01", "B D")
	wantMembers(t, n, "x", "2025-01-01", "A D")
	target.members(header+"A,x\n", 0, "1 changed", "-replace")
	wantMembers(t, n, "x", "2021-01-01", "A B D")
}

func TestAMirrorOfMembersKeepsSkippedRows(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	const rows = "subject,topic,from\nA,x,2020-01-01\nB,x,2020-01-01\n"
	target.members(rows+"C,x,2020-01-01\n", 0, "(3 new")
	target.members(rows+"C,x,20?0\n", 0, "1 rejected", "-mirror", "-max-errors", "1")
	target.members(rows+",x,2020-01-01\n", 1, "no readable subject", "-mirror", "-max-errors", "1")
	wantMembers(t, n, "x", "2025-01-01", "A B C")
	target.members(rows+",x,2020-01-01\n", 0, "1 members that the file lacks leave", "-mirror", "-max-errors", "1", "-yes")
}

func TestAnImportedCatalogLeavesTheScreensOfTheSample(t *testing.T) {
	target, n := nodeTarget(t, server.Options{})
	tables, err := conf.LoadCatalog("")
	if err == nil {
		_, err = n.PutTables(t.Context(), &protocol.PutTables{Tables: tables})
	}
	if err == nil {
		_, err = sampleLoader{}.Load(t.Context(), n)
	}
	if err != nil {
		t.Fatal(err)
	}
	const screen = "large_profitable"
	before := target.output("", 0, "", "screen", "-saved", screen, "-o", "csv")
	rows, catalog := tempFile(t, "rows.csv", ""), tempFile(t, "catalog.json", "")
	target.output("", 0, "", "export", "-subjects", "us:AAPL", rows, "-catalog", catalog)
	target.output("", 0, `not defined: saved screen "`+screen+`"`, "import", rows, "-table", "copy", "-create", "-catalog", catalog)
	if after := target.output("", 0, "", "screen", "-saved", screen, "-o", "csv"); after != before {
		t.Errorf("the screen gives\n%s\nwant\n%s", after, before)
	}
}
