package cli

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// openMarket opens a node with subjects of which the first has a report that was declared twice,
// and the last none.
func openMarket(t *testing.T) *server.Node {
	t.Helper()
	n := openNode(t, nil)
	put := func(_ uint64, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	put(n.PutTables(t.Context(), &protocol.PutTables{Tables: []protocol.Table{{Number: 1, Name: "finance",
		Indicators: []protocol.Indicator{{ID: "profit", Code: "1001"}}}}}))
	topics := [][]string{{"a", "b"}, {"b"}, {"b", "c"}}
	tags := [][]protocol.Tag{{{Kind: "concept", Text: "bank"}, {Kind: "concept", Text: "web"}}, {{Kind: "concept", Text: "web"}},
		{{Kind: "region", Text: "north"}}}
	var subjects protocol.PutSubjects
	for i := range topics {
		s := protocol.NewSubject(fmt.Sprintf("33:30000%d", i+1))
		s.Topics, s.Tags = topics[i], tags[i]
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Subject: s, Set: protocol.AllSubjectFields})
	}
	put(n.PutSubjects(t.Context(), &subjects))
	report := func(subject string, declared int64, value float64) protocol.Report {
		return protocol.Report{Subject: subject, ReportDate: 1703980800, DeclareDate: protocol.At(declared), Values: []float64{value}}
	}
	put(n.Put(t.Context(), &protocol.Put{Table: "finance", IDs: []string{"profit"}, Reports: []protocol.Report{
		report("33:300001", 1711843200, 7), report("33:300001", 1719705600, 8), report("33:300002", 1711843200, 9)}}))
	return n
}

func TestQuerySuperseded(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for _, c := range []struct {
		flags  []string
		values []string
	}{
		{[]string{"period"}, []string{"8"}}, {[]string{"period", "-superseded"}, []string{"8", "7"}},
		{[]string{"period", "-superseded=false"}, []string{"8"}},
		{[]string{"recent"}, []string{"8"}}, {[]string{"recent", "-superseded"}, []string{"8", "7"}},
		{[]string{"recent", "-superseded", "-limit", "1"}, []string{"8"}},
		{[]string{"recent", "-superseded", "-periods", "2023Q4"}, []string{"8", "7"}},
	} {
		_, out, err := run(t, env, slices.Concat([]string{"query"}, c.flags, []string{"-subjects", "33:300001", "-ids", "profit", "-o", "csv"})...)
		var values []string
		for line := range strings.Lines(out) {
			if strings.HasPrefix(line, "33:") {
				values = append(values, strings.TrimSpace(line[strings.LastIndexByte(line, ',')+1:]))
			}
		}
		if !slices.Equal(values, c.values) || err != "" {
			t.Errorf("%q: %q, %q; want the values %q", c.flags, out, err, c.values)
		}
	}
}

func TestQuerySelectMatch(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for _, c := range []struct {
		flags string
		want  string
	}{
		{"-keyword we", "33:300002"}, {"-keyword we -match contains", "33:300002"}, {"-keyword web -match exact", "33:300002"},
		{"-keyword we -match exact", ""},
	} {
		status, out, err := run(t, env, strings.Fields("query select -topic b -ids profit -o csv "+c.flags)...)
		if status != 0 || err != "" || strings.Contains(out, "33:300002") != (c.want != "") {
			t.Errorf("%s: status %d, %q, %q; want %q", c.flags, status, out, err, c.want)
		}
	}
	if status, _, err := run(t, env, "query", "select", "-topic", "b", "-match", "like"); status != 2 || !strings.Contains(err, "want contains or exact") {
		t.Errorf("an unknown way: status %d, %q", status, err)
	}
}

func TestQueryWarnsOfUnknownSubjects(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for _, kind := range []string{"snapshot", "period", "recent"} {
		args := []string{"query", kind, "-ids", "profit", "-o", "csv", "-subjects"}
		status, out, err := run(t, env, append(args, "33:300002,33:30002,33:300003,9:x,9:x")...)
		want := "kamaitachi query: warning: no subject \"33:30002\"; did you mean \"33:300002\"?\n" +
			"kamaitachi query: warning: no subject \"9:x\"\n"
		if status != 0 || !strings.Contains(out, ",9\n") || err != want {
			t.Errorf("%s: status %d, %q, standard error %q, want %q", kind, status, out, err, want)
		}
	}
}

// TestQuerySaysWhereAListIsCut holds that the usual number of rows is not taken for all, and that
// subjects are found by their names.
func TestQuerySaysWhereAListIsCut(t *testing.T) {
	n := openMarket(t)
	var w protocol.PutSubjects
	for i := range protocol.DefaultSearchLimit {
		s := protocol.NewSubject(fmt.Sprintf("many:%03d", i))
		s.Topics = []string{s.Key}
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Subject: s, Set: protocol.AllSubjectFields})
	}
	bank := protocol.NewSubject("33:300001")
	bank.Name = "Bank of Nan"
	w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Subject: bank, Set: protocol.AllSubjectFields})
	if _, err := n.PutSubjects(t.Context(), &w); err != nil {
		t.Fatal(err)
	}
	env := []string{addrVariable + "=" + n.Addr().String()}
	for _, c := range []struct {
		args, warning string
		lines         int
	}{
		{"subjects", `these are the first 100; -limit -1 shows all, and -after many:096 the next ones`, 101},
		{"subjects -limit 100", "", 101}, {"subjects -after many:000", "", 100}, {"subjects -o csv", "", 104},
		{"topics", `these are the first 100; -limit -1 shows all, and -after many:097 the next ones`, 101},
		{"period -ids profit -subjects bank -o csv", `no subject "bank"; did you mean "33:300001" (Bank of Nan)?`, 1},
	} {
		status, out, err := run(t, env, strings.Fields("query "+c.args)...)
		if c.warning != "" {
			c.warning = "kamaitachi query: warning: " + c.warning + "\n"
		}
		if lines := strings.Count(out, "\n"); status != 0 || lines != c.lines || err != c.warning {
			t.Errorf("%s: status %d, %d lines, %q; want %d and %q", c.args, status, lines, err, c.lines, c.warning)
		}
	}
}

func TestQueryTopicsAndTags(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for _, c := range []struct{ args, want string }{
		{"topics", "topic,subjects\na,1\nb,3\nc,1\n"},
		{"topics -after a -limit 1", "topic,subjects\nb,3\n"},
		{"tags", "tag,subjects\nbank,1\nweb,2\n"},
		{"tags -topic a", "tag,subjects\nbank,1\nweb,1\n"},
		{"tags -kind region", "tag,subjects\nnorth,1\n"},
	} {
		status, out, err := run(t, env, strings.Fields("query "+c.args+" -o csv")...)
		if status != 0 || out != c.want || err != "" {
			t.Errorf("%s: status %d, %q, %q; want %q", c.args, status, out, err, c.want)
		}
	}
	if status, _, err := run(t, env, "query", "tags", "-topic", "nosuch"); status != 1 || !strings.Contains(err, `unknown topic "nosuch"`) {
		t.Errorf("an unknown topic: status %d, %q", status, err)
	}
}

// TestQueryWarnsOfUnknownKinds holds that an empty answer names a kind that no subject has, and
// says nothing of one that has other tags.
func TestQueryWarnsOfUnknownKinds(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for args, want := range map[string]string{
		"tags -kind concpet": `no subject has a tag of the kind "concpet"`,
		"tags -topic c":      `no subject of the topic "c" has a tag of the kind "concept"`,
		"tags -after z":      "",
		"select -topic b -ids profit -kind concpet":         `no subject of the topic "b" has a tag of the kind "concpet"`,
		"select -topic b -ids profit -keyword none":         "",
		"select -topic b -ids profit -kind region -at 1990": "",
	} {
		status, out, err := run(t, env, strings.Fields("query "+args+" -o csv")...)
		if want != "" {
			want = "kamaitachi query: warning: " + want + "\n"
		}
		if status != 0 || strings.Count(out, "\n") != 1 || err != want {
			t.Errorf("%s: status %d, %q, %q; want %q", args, status, out, err, want)
		}
	}
}

func TestDeleteWarnsOfUnknownSubjects(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	for _, which := range []string{"-table 1 -subject", "-whole-subject"} {
		status, out, err := run(t, env, strings.Fields("delete -yes "+which+" 33:30002")...)
		const want = "kamaitachi delete: warning: no subject \"33:30002\"; did you mean \"33:300002\"?\n"
		if status != 0 || !strings.Contains(out, "nothing to do") || err != want {
			t.Errorf("%s: status %d, %q, %q; want %q", which, status, out, err, want)
		}
	}
}

// TestQueryValuesAgainstModel asks a node and the independent model the same of the same subjects.
func TestQueryValuesAgainstModel(t *testing.T) {
	n, m := openMarket(t), oracle.New()
	var subjects protocol.SubjectList
	if err := n.Subjects(t.Context(), &protocol.ListSubjects{}, &subjects); err != nil {
		t.Fatal(err)
	}
	var w protocol.PutSubjects
	for _, s := range subjects.Subjects {
		w.Subjects = append(w.Subjects, protocol.SubjectUpdate{Subject: *s, Set: protocol.AllSubjectFields})
	}
	if err := m.Apply(1, &protocol.Write{Subjects: &w}); err != nil {
		t.Fatal(err)
	}
	for _, of := range []string{"topic", "tag.concept", "tag.region", "tag.none", "tag.", "", "concept"} {
		for _, topic := range []string{"", "a", "b", "none"} {
			for _, after := range []string{"", "a", "bank", "z"} {
				for _, limit := range []int{0, 1, -1, -2, 10_001} {
					q := protocol.ListValues{Of: of, Topic: topic, After: after, Limit: limit}
					var got, want protocol.ValueList
					gotErr, wantErr := n.Values(t.Context(), &q, &got), m.Values(&q, &want)
					if (gotErr == nil) != (wantErr == nil) || gotErr == nil && !slices.Equal(got.Values, want.Values) {
						t.Errorf("%+v: %v %v, the model says %v %v", q, got.Values, gotErr, want.Values, wantErr)
					}
				}
			}
		}
	}
}
