package querytest

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// undoCase is a series of imports of one subject, which follow undoBase.
type undoCase struct {
	name        string
	imports     []string // Each has the flags, a header and rows, on lines of their own.
	independent bool     // No import overwrites an earlier one.
	creates     bool     // The first import creates the report that the second overwrites.
}

const (
	undoBase = "\nreport_date,name,close,volume\n2024-01-02,Alpha,29,5\n2024-01-03,Alpha,30,6"
	// withoutJanuary3 removes a report of undoBase.
	withoutJanuary3 = "-mirror -yes\nreport_date,close,volume\n2024-01-02,29,5"
)

func closeOn(day, price int) string {
	return fmt.Sprintf("\nreport_date,close\n2024-01-%02d,%d", day, price)
}

var undoCases = []undoCase{
	{name: "changed twice", imports: []string{closeOn(2, 111), closeOn(2, 222)}},
	{name: "changed back and forth", imports: []string{closeOn(2, 111), closeOn(2, 29), closeOn(2, 111)}},
	{name: "created and changed", imports: []string{closeOn(4, 111), closeOn(4, 222)}, creates: true},
	{name: "created and removed", imports: []string{closeOn(1, 111), "-mirror -yes" + undoBase}, creates: true},
	{name: "changed and removed", imports: []string{closeOn(3, 111), withoutJanuary3}},
	{name: "removed and created", imports: []string{withoutJanuary3, closeOn(3, 222)}},
	{name: "renamed twice", imports: []string{"\nname\nBeta", "\nname\nGamma"}},
	{name: "other columns", imports: []string{closeOn(2, 111), "\nreport_date,volume\n2024-01-02,7"}, independent: true},
	{name: "other days", imports: []string{closeOn(4, 111), closeOn(5, 222)}, independent: true},
}

// importOf imports a file of an undoCase into a table of one subject, which has the table's name.
func (n nodes) importOf(t *testing.T, table, file string) (id string) {
	t.Helper()
	flags, rows, _ := strings.Cut(file, "\n")
	path := filepath.Join(t.TempDir(), "prices.csv")
	must(t, os.WriteFile(path, []byte("subject,"+strings.ReplaceAll(rows, "\n", "\n"+table+",")+"\n"), 0o600))
	args := []string{"import", path}
	if strings.Contains(rows, "report_date") {
		args = append(args, "-table", table)
	}
	output, messages := n.command(t, "", append(args, strings.Fields(flags)...)...)
	found := regexp.MustCompile(`import -undo (\w+)`).FindStringSubmatch(output + messages)
	if found == nil {
		t.Fatalf("the import names no undo: %s%s", output, messages)
	}
	return found[1]
}

func (u *undoCase) check(t *testing.T, n nodes) {
	table := strings.ReplaceAll(u.name, " ", "_")
	export := func() string {
		output, _ := n.command(t, "", "export", "-table", table)
		return output
	}
	n.importOf(t, table, "-create -cadence day -placement split"+undoBase)
	original := export()
	var ids []string
	for _, file := range u.imports {
		ids = append(ids, n.importOf(t, table, file))
	}
	if !u.independent {
		imported := export()
		commands := [][]string{{"import", "-undo", ids[0], "-dry-run"}}
		if u.creates {
			commands = append(commands, []string{"delete", "-import", ids[0], "-yes"})
		}
		for _, args := range commands {
			_, _, messages := n.attempt(t, "", args...)
			expectSaid(t, messages, "the newer import "+ids[1], "prices.csv", "kamaitachi import -undo "+ids[1])
		}
		// A program need not begin with a dry run, and every shard must refuse it.
		first, err := protocol.ParseImportID(ids[0])
		must(t, err)
		for _, node := range n {
			remote, err := destination.OpenRemote(t.Context(), node.Native())
			must(t, err)
			_, err = remote.Undo(t.Context(), first, false)
			expectSaid(t, fmt.Sprint(err), "the newer import "+ids[1])
			must(t, remote.Close())
		}
		if got := export(); got != imported {
			t.Errorf("the rejected undo has changed\n%s\ninto\n%s", imported, got)
		}
		slices.Reverse(ids)
	}
	for _, id := range ids {
		n.command(t, "", "import", "-undo", id, "-yes")
	}
	if got := export(); got != original {
		t.Errorf("after all undos the table is\n%s\nwant\n%s", got, original)
	}
}

func TestAnImportIsNotUndoneBeforeOneThatOverwroteIt(t *testing.T) {
	checkAll := func(t *testing.T, n nodes) {
		for _, c := range undoCases {
			t.Run(c.name, func(t *testing.T) { c.check(t, n) })
		}
	}
	t.Run("one node", func(t *testing.T) { checkAll(t, nodes{open(t, server.Options{})}) })
	t.Run("three shards", func(t *testing.T) { checkAll(t, openShards(t, 3)) })
}
