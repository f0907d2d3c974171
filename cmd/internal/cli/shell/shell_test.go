package shell

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/peterh/liner"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

func TestLinesAreSplitAsInSh(t *testing.T) {
	for _, c := range []struct {
		line  string
		want  []string
		quote rune
	}{
		{"", nil, 0},
		{"  a\tb  ", []string{"a", "b"}, 0},
		{`screen 'tag("x") has "a b"' -o csv`, []string{"screen", `tag("x") has "a b"`, "-o", "csv"}, 0},
		{`a'b c'd "e\"f\g\\"`, []string{"ab cd", `e"f\g\`}, 0},
		{`a\ b '' ""`, []string{"a b", "", ""}, 0},
		{"a # b c\nd e#f", []string{"a", "d", "e#f"}, 0},
		{"a \\\n  b", []string{"a", "b"}, 0},
		{"a 'b", []string{"a", "b"}, '\''},
		{`a "b\`, []string{"a", "b"}, '\\'},
		{`a \`, []string{"a", ""}, '\\'},
		{"名称 '贵州 茅台'", []string{"名称", "贵州 茅台"}, 0},
	} {
		words, quote := split(c.line)
		var got []string
		for _, w := range words {
			got = append(got, w.text)
		}
		if !slices.Equal(got, c.want) || quote != c.quote {
			t.Errorf("%q: %q %q, want %q %q", c.line, got, quote, c.want, c.quote)
		}
	}
}

func FuzzSplit(f *testing.F) {
	f.Add(`a 'b c' "d\"" \e # f`)
	f.Fuzz(func(t *testing.T, text string) {
		words, _ := split(text)
		for _, w := range words {
			if w.start >= len(text) {
				t.Fatalf("%q: %q begins at %d", text, w.text, w.start)
			}
		}
		// What is quoted is one word, which has the text.
		if strings.ContainsRune(text, '\uFFFD') || strings.ToValidUTF8(text, "") != text {
			return
		}
		if words, quote := split(quoted(text)); quote != 0 || len(words) != 1 || words[0].text != text {
			t.Fatalf("%q is quoted as %q, which is %v", text, quoted(text), words)
		}
	})
}

func TestSparklineShowsTheCourse(t *testing.T) {
	nan := math.NaN()
	for _, c := range []struct {
		values []float64
		width  int
		want   string
	}{
		{[]float64{0, 1, 2, 3, 4, 5, 6, 7}, 80, "▁▂▃▄▅▆▇█"},
		{[]float64{-1, nan, 1}, 80, "▁ █"},
		{[]float64{5, 5}, 80, "▅▅"},
		{[]float64{nan}, 80, " "},
		{[]float64{-math.MaxFloat64, 0, math.MaxFloat64}, 80, "▁▅█"},
		{[]float64{0, 0, 4, 4, 8, 8, nan, nan}, 4, "▁▅█ "},
		{nil, 80, ""},
	} {
		if got := sparkline(c.values, c.width); got != c.want {
			t.Errorf("%v in %d: %q, want %q", c.values, c.width, got, c.want)
		}
	}
}

func TestErrorsMarkTheirPlace(t *testing.T) {
	long := strings.Repeat("a", 100) + "!" + strings.Repeat("b", 100)
	for _, c := range []struct {
		text   string
		column int
		want   string
	}{
		{"x + 1", 3, "  x + 1\n    ^"},
		{"名称 = revenu", 6, "  名称 = revenu\n         ^"},
		{"a and\n\tb or", 8, "   b or\n   ^"},
		{"a", 99, "  a\n   ^"},
		{long, 101, "  " + strings.Repeat("a", 60) + "!" + strings.Repeat("b", 39) + "\n  " + strings.Repeat(" ", 60) + "^"},
	} {
		if got := (&Misplaced{Text: c.text, Column: c.column}).mark(); got != c.want {
			t.Errorf("column %d:\n%s\nwant\n%s", c.column, got, c.want)
		}
	}
}

func TestHistoryIsTheUsersAlone(t *testing.T) {
	state := t.TempDir()
	path, err := historyPath(func(name string) string { return map[string]string{"XDG_STATE_HOME": state}[name] })
	if err != nil || path != filepath.Join(state, "kamaitachi", "history") {
		t.Fatal(path, err)
	}
	h := &history{path}
	for range 2 { // the second time with what the first has left
		editor := &liner.State{}
		if err := h.load(editor); err != nil {
			t.Fatal(err)
		}
		for _, line := range []string{"tables", " hidden", "snapshot -addr kama://alice:secret@localhost", "KAMAITACHI_TOKEN=secret", "名称", strings.Repeat("x", 5000)} {
			if err := h.add(line); err != nil {
				t.Fatal(err)
			}
		}
		if err := os.Chmod(path, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	editor := &liner.State{}
	if err := h.load(editor); err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	editor.WriteHistory(&got)
	if want := "tables\n名称\ntables\n名称\n"; got.String() != want {
		t.Errorf("the history is %q, want %q", got.String(), want)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("its permissions are %v, %v", info.Mode(), err)
	}
	if err := os.WriteFile(path, bytes.Repeat([]byte("an old line\n"), maxHistory/10), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := h.load(editor); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || info.Size() > maxHistory || info.Size()%12 != 0 {
		t.Errorf("a long history has %d bytes afterwards, %v", info.Size(), err)
	}
}

// market opens a node with names to complete, and returns a shell that asks it.
func market(t *testing.T) *shell {
	t.Helper()
	n, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Close() })
	if _, err := n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{
		{Number: 1, Name: "finance", Indicators: []protocol.Indicator{{ID: "profit", Code: "1001"}, {ID: "profit_share"}}},
		{Number: 2, Name: "prices", Indicators: []protocol.Indicator{{ID: "close"}}}}}); err != nil {
		t.Fatal(err)
	}
	var w protocol.PutSubjects
	for i := range 5 {
		s := protocol.NewSubject(fmt.Sprintf("33:30000%d", 2*i))
		s.Topics = []string{"all shares", "all", "银行"}[:1+i%3]
		s.Tags = []protocol.Tag{{Kind: "concept", Text: []string{"bank", "banana", "web"}[i%3]}, {Kind: "region", Text: "north"}}
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Subject: s, Set: protocol.AllSubjectFields})
	}
	if _, err := n.PutSubjects(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{n.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return &shell{client: c, names: &names{client: c}, o: Options{Commands: commands}}
}

// commands returns commands with the names and flags of the product's.
func commands(command.Streams, *client.Client, string) (all []*cobra.Command) {
	for name, flags := range map[string]string{"snapshot": "topic subjects ids table o where", "select": "kind keyword", "subjects": "tag", "screen": "table columns", "explain": ""} {
		all = append(all, command.New(command.Text{Name: name}, 2, func(f *pflag.FlagSet) command.Run {
			for flag := range strings.FieldsSeq(flags) {
				f.String(flag, "", "")
			}
			f.Bool("all", false, "")
			if o := f.Lookup("o"); o != nil {
				o.Annotations = map[string][]string{command.Choices: {"csv", "json"}}
			}
			return func(context.Context, []string) error { return nil }
		}))
	}
	return all
}

func TestNamesAreCompleted(t *testing.T) {
	s := market(t)
	for _, c := range []struct{ typed, head, want string }{
		{"s", "", "screen |select |snapshot |subjects "},
		{"kamaitachi query sn", "kamaitachi query ", "snapshot "},
		{`\w`, `\`, "watch "},
		{`\format j`, `\format `, "json"},
		{`\help sc`, `\help `, "score|screen"},
		{`\help fu`, `\help `, "functions"},
		{"help functions sc", "help functions ", "score"},
		{`\spark 33:300002 pro`, `\spark 33:300002 `, "profit|profit_share"},
		{"snapshot -t", "snapshot ", "-table |-topic "},
		{"snapshot --to", "snapshot ", "--topic "},
		{"snapshot -o ", "snapshot -o ", "csv|json"},
		{"snapshot -all -o=j", "snapshot -all -o=", "json"},
		{"snapshot -topic all", "snapshot -topic ", "'all|'all shares"},
		{"snapshot -topic 'all s", "snapshot -topic '", "all shares"},
		{"snapshot -topic 银", "snapshot -topic ", "银行"},
		{"snapshot -subjects 33:300002,33:30000", "snapshot -subjects 33:300002,", "33:300000|33:300002|33:300004|33:300006|33:300008"},
		{"snapshot -subjects 33:300008", "snapshot -subjects ", "33:300008"},
		{"snapshot -ids 10", "snapshot -ids ", "1001"},
		{"snapshot -table prices -ids ", "snapshot -table prices -ids ", "close|report_date"},
		{"snapshot -table 2 -ids c", "snapshot -table 2 -ids ", "close"},
		{"snapshot -table p", "snapshot -table ", "prices"},
		{"snapshot -where profit_", "snapshot -where ", "profit_share"},
		{"select -kind ", "select -kind ", "concept|region"},
		{"select -keyword ba", "select -keyword ", "banana|bank"},
		{"select -kind region -keyword ", "select -kind region -keyword ", "north"},
		{"subjects -tag concept=w", "subjects -tag concept=", "web"},
		{"screen 'yo", "screen '", "yoy("},
		{"screen 'yoy(prof", "screen 'yoy(", "profit|profit_share"},
		{`screen 'tag("con`, `screen 'tag("`, "concept"},
		{`screen 'tag("concept") has "ban`, `screen 'tag("concept") has "`, "banana|bank"},
		{`screen 'topic has "银`, `screen 'topic has "`, "银行"},
		{`screen 'name = "ban`, `screen 'name = "ban`, ""},
		{"screen -columns 'x = tt", "screen -columns 'x = ", "ttm("},
		{"explain 33:300002 'betw", "explain 33:300002 '", "between"},
		{"explain 33:30000", "explain ", "33:300000|33:300002|33:300004|33:300006|33:300008"},
		{"nonsense -x ", "nonsense -x ", ""},
		{"snapshot -nonsense ", "snapshot -nonsense ", ""},
	} {
		line := c.typed + "|behind"
		head, found, tail := s.complete(t.Context(), line, len([]rune(c.typed)))
		if head != c.head || strings.Join(found, "|") != c.want || tail != "|behind" {
			t.Errorf("%s:\ngot  %q %q %q\nwant %q %q", c.typed, head, found, tail, c.head, c.want)
		}
	}
}

// TestNobodyWaitsForNames holds that completion is quiet without a node.
func TestNobodyWaitsForNames(t *testing.T) {
	s := market(t)
	s.client.Close()
	if head, found, _ := s.complete(t.Context(), "snapshot -topic a", 17); head != "snapshot -topic " || len(found) > 0 {
		t.Errorf("%q, %q", head, found)
	}
}
