package e2e_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestImportCountsRepeatedRowsOnce imports files that repeat reports, within a batch and across
// batches, over stored ones: the dry run, the import and the list of imports count each report
// once, with what it says in the end.
func TestImportCountsRepeatedRowsOnce(t *testing.T) {
	node, dir := start(t, t.TempDir()), t.TempDir()
	native := node.addrs["native"]
	stored := fileIn(t, dir, "stored.csv", "subject,report_date,period,1001,1002\nA,2023-12-31,FY,1,2\nB,2023-12-31,FY,3,4\nC,2023-12-31,FY,5,6\n")
	var text strings.Builder
	text.WriteString("subject,report_date,1001\nA,2023-12-31,7\nA,2023-12-31,1\nB,2023-12-31,3\nC,2023-12-31,8\nN,2023-12-31,1\n")
	for i := range 5000 { // more than a batch
		fmt.Fprintf(&text, "M%04d,2023-12-31,1\n", i)
	}
	text.WriteString("B,2023-12-31,9\nC,2023-12-31,8\nN,2023-12-31,2\n")
	repeats := fileIn(t, dir, "repeats.csv", text.String())
	periods := fileIn(t, dir, "periods.csv", "subject,report_date,period\nA,2023-12-31,Q4\n")
	for _, step := range []struct{ args, says, listed string }{
		{stored, "(3 new, 0 changed, 0 unchanged; 6 values changed)", "3 reports, 3 created, 0 changed"},
		{"-dry-run " + repeats, "(5001 new, 2 changed, 1 unchanged; 5003 values changed), 3 superseded, 1 repeated", ""},
		{repeats, "(5001 new, 2 changed, 1 unchanged; 5003 values changed), 3 superseded, 1 repeated", "5008 reports, 5001 created, 3 changed"}, // A in between
		{repeats, "(0 new, 0 changed, 5004 unchanged; 0 values changed), 3 superseded, 1 repeated", "5008 reports, 0 created, 3 changed"},
		{stored, "(0 new, 2 changed, 1 unchanged; 2 values changed)", "3 reports, 0 created, 2 changed"},
		{stored, "(0 new, 0 changed, 3 unchanged; 0 values changed)", "3 reports, 0 created, 0 changed"},
		{"-dry-run " + periods, "(0 new, 1 changed, 0 unchanged; 0 values changed)", ""},
		{periods, "(0 new, 1 changed, 0 unchanged; 0 values changed)", "1 reports, 0 created, 1 changed"}, // and no value is lost
	} {
		out := must(t, append([]string{"import", "-addr", native, "-duplicates", "last"}, strings.Fields(step.args)...)...)
		if !strings.Contains(out, step.says) {
			t.Errorf("import %s says %s, want %s", step.args, out, step.says)
		}
		list := strings.Split(strings.TrimSpace(must(t, "delete", "-addr", native, "-list-imports")), "\n")
		if step.listed != "" && !strings.Contains(list[len(list)-1], step.listed) {
			t.Errorf("after import %s the last import is %q, want %s", step.args, list[len(list)-1], step.listed)
		}
	}
	row := must(t, "query", "period", "-addr", native, "-subjects", "A", "-ids", "period,1001,1002", "-o", "csv")
	if !strings.HasSuffix(strings.TrimSpace(row), "Q4,2023,1,2") {
		t.Errorf("the report is %s", row)
	}
}

// brokenImport matches what an import says that its node left.
var brokenImport = regexp.MustCompile(`(?:at least )?(\d+) reports in total(?:; up to (\d+) more)?|no report is known to be stored(, up to (\d+))?|no report is stored`)

// TestImportReportsItsProgressWhenTheNodeDies kills the node of an import midway, and holds what
// the import says to what the node has after it was started again.
func TestImportReportsItsProgressWhenTheNodeDies(t *testing.T) {
	dir, data := t.TempDir(), filepath.Join(t.TempDir(), "data")
	var text strings.Builder
	text.WriteString("subject,report_date,1001\n")
	for i := range 300_000 {
		fmt.Fprintf(&text, "P%06d,2023-12-31,%d\n", i, i)
	}
	file := fileIn(t, dir, "rows.csv", text.String())
	node := start(t, data)
	var said strings.Builder
	load := exec.Command(kamaitachi(t), "import", "-partial", "-addr", node.addrs["native"], file)
	load.Stderr = &said
	if err := load.Start(); err != nil {
		t.Fatal(err)
	}
	reports := func(p *process) int {
		_, metrics := ask(t, p.addrs["http"], "GET /metrics", "") // which no rate limits
		n := regexp.MustCompile(`(?m)^kamaitachi_reports (\S+)$`).FindStringSubmatch(metrics)
		if n == nil {
			t.Fatalf("no reports in %s", metrics)
		}
		count, _ := strconv.ParseFloat(n[1], 64)
		return int(count)
	}
	for deadline := time.Now().Add(time.Minute); reports(node) < 20_000; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("nothing is imported")
		}
	}
	node.kill()
	err := load.Wait()
	m := brokenImport.FindStringSubmatch(said.String())
	if err == nil || m == nil {
		t.Fatalf("%v: the import says %s", err, said.String())
	}
	least, _ := strconv.Atoi(m[1])
	more, _ := strconv.Atoi(m[2] + m[4])
	there := reports(start(t, data))
	if there < least || there > least+more || least < 20_000-4*4_096 {
		t.Errorf("in are %d reports, and the import says %s", there, said.String())
	}
	t.Logf("in are %d reports: %s", there, said.String())
}
