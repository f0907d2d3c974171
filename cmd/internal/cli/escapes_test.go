package cli

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// hostile has an escape sequence, a C1 control and a right-to-left override.
const hostile = "\x1b[2J\u009b\u202e"

func tempFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func outputOf(t *testing.T, env []string, args ...string) string {
	t.Helper()
	status, out, err := run(t, env, args...)
	if status != 0 {
		t.Fatalf("%q: status %d: %s", args, status, err)
	}
	return out
}

func TestMessagesEscapeFileNamesAndArchiveMembers(t *testing.T) {
	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	for _, name := range []string{"a" + hostile + ".csv", "b.csv"} {
		if _, err := z.Create(name); err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for name, args := range map[string][]string{
		"archive member": {"import", tempFile(t, "z.zip", archive.String())},
		"file name":      {"import", tempFile(t, hostile+".csv", "subject,report_date,1001\nf:1,2022,1\n")},
		"rejected row":   {"import", tempFile(t, hostile+".csv", "subject,report_date,1001\nf:1,2022,x\n")},
		"missing file":   {"import", hostile},
		"unknown flag":   {"screen", "-x" + hostile},
	} {
		_, out, err := run(t, env, args...)
		if all := out + err; strings.ContainsAny(all, "\x1b\u009b\u202e") || !strings.Contains(all, `\x1b[2J\u009b\u202e`) {
			t.Errorf("%s: printed %q", name, all)
		}
	}
}

func TestDetectedMappingOfAHostileHeaderWorks(t *testing.T) {
	file := tempFile(t, "d.csv", "ticker,date,sales"+hostile+"\nx,2022-03-31,7.5\ny,2022-06-30,8.5\n")
	mapping := outputOf(t, nil, "import", "-detect", file)
	if strings.ContainsAny(mapping, "\x1b\u009b\u202e") {
		t.Errorf("printed %q", mapping)
	}
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	outputOf(t, env, "import", "-create", "-map", tempFile(t, "m.ini", mapping), file)
	if out := outputOf(t, env, "export", "-subjects", "x"); !strings.Contains(out, "7.5") {
		t.Errorf("the column was not imported: %s", out)
	}
}

func TestNamesAreExactInDataAndSafeInTables(t *testing.T) {
	n := openMarket(t)
	s := protocol.NewSubject("33:300001")
	s.Name, s.Topics = "a\u202eb;=1+1; @c", []string{"-t", "-u"}
	if _, err := n.PutSubjects(t.Context(), &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: s, Set: protocol.AllSubjectFields}}}); err != nil {
		t.Fatal(err)
	}
	env := []string{addrVariable + "=" + n.Addr().String()}
	const guarded = "a\u202eb;'=1+1;' @c"
	for args, want := range map[string]string{
		"screen": "a\ufffdb;=1+1; @c", "screen -o csv": guarded, "screen -o json": s.Name, "screen -o arrow": s.Name,
		"query subjects -o csv": "'-t;'-u", "export": guarded, "export -format arrow": s.Name,
	} {
		if out := outputOf(t, env, strings.Fields(args)...); !strings.Contains(out, want) {
			t.Errorf("%s: %q does not contain %q", args, out, want)
		}
	}
	exported := outputOf(t, env, "export")
	other := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	outputOf(t, other, "import", "-replace", tempFile(t, "e.csv", exported))
	if out := outputOf(t, other, "query", "subjects", "-o", "json"); !strings.Contains(out, `"`+s.Name+`"`) || !strings.Contains(out, `"-t;-u"`) {
		t.Errorf("export and import changed the subject: %s", out)
	}
}
