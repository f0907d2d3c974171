package protocol

import (
	"os"
	"strings"
	"testing"
)

// TestTheSpecificationSaysWhoMayAskEachOperation compares the table of SPEC.md, section 2.2, with
// the roles of the operations.
func TestTheSpecificationSaysWhoMayAskEachOperation(t *testing.T) {
	page, err := os.ReadFile(specFile)
	if err != nil {
		t.Fatal(err)
	}
	told := map[string]string{}
	_, table, _ := strings.Cut(string(page), "\n| Operation | Roles |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) != 4 {
			t.Fatalf("%q has no two cells", line)
		}
		roles, _, _ := strings.Cut(cells[2], ":")
		for name := range strings.SplitSeq(cells[1], ",") {
			told[strings.TrimSpace(name)] = strings.ReplaceAll(strings.TrimSpace(roles), " ", "")
		}
	}
	for op := range MaxOp + 1 {
		o := op.Operation()
		if !o.Spoken() {
			continue
		}
		takes := Role(0)
		for role := RoleRead; role <= AllRoles; role <<= 1 {
			if o.Takes(role) {
				takes |= role
			}
		}
		if told[o.Name] != takes.String() {
			t.Errorf("%s says of %s %q, the table of operations %q", specFile, o.Name, told[o.Name], takes)
		}
	}
}

func TestRolesAreReadAsTheyAreWritten(t *testing.T) {
	for r := Role(1); r <= AllRoles; r++ {
		if again, err := ParseRoles(r.String()); err != nil || again != r {
			t.Errorf("%s is read as %s, %v", r, again, err)
		}
	}
	for _, text := range []string{"", "Read", "read,", "read, write", "root"} {
		if r, err := ParseRoles(text); err == nil {
			t.Errorf("%q is %s", text, r)
		}
	}
}
