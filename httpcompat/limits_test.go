package httpcompat

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// crowded loads a topic of n subjects with a report each.
func crowded(t *testing.T, n int) *modelBackend {
	t.Helper()
	b := newModelBackend().load(t)
	subjects, put := &protocol.PutSubjects{}, &protocol.Put{}
	for i := range n {
		s := protocol.NewSubject(fmt.Sprintf("c:%05d", i))
		s.Topics = []string{"crowd"}
		subjects.Subjects = append(subjects.Subjects, protocol.SubjectUpdate{Subject: s, Set: protocol.AllSubjectFields})
		put.Reports = append(put.Reports, protocol.Report{Subject: s.Key, ReportDate: day("2023-12-31"), Values: []float64{float64(i)}})
	}
	for _, w := range []*protocol.Write{{Subjects: subjects}, {Put: put}} {
		if _, err := b.apply(context.Background(), w); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

// The model cuts a result at the maximum, as a node of release 0.6.0 does.
func TestAResultThatANodeHasCutIsRejected(t *testing.T) {
	_, url := start(t, crowded(t, protocol.MaxLimit+1), quiet())
	for _, c := range []struct {
		path, body string
		rejected   bool
	}{
		{pathSnapshot, `{"ids":"1001","topic":"crowd","limit":-1}`, true},
		{pathSnapshot, `{"ids":"1001","topic":"crowd","limit":-1,"offset":1}`, false},
		{pathSnapshot, `{"ids":"1001","topic":"crowd","limit":10000}`, false},
		{"/api/v2/snapshot", `{"ids":"1001","topic":"crowd","limit":-1}`, true},
		{"/api/v2/screen", `{"limit":-1}`, true},
		{"/api/v2/screen/dates", `{"limit":-1,"at":["2023","2024"],"known_at":"latest"}`, true},
		{"/data/v1/search", `{}`, true},
	} {
		r := send(t, "POST", url+c.path, c.body)
		if rejected := strings.Contains(string(r.body), "more than the maximum of 10000 rows"); rejected != c.rejected {
			t.Errorf("%s %s: %.200s", c.path, c.body, r.body)
		}
	}
}

func TestASearchWithoutATableReadsAllThree(t *testing.T) {
	_, url := start(t, newModelBackend(), quiet())
	if r := send(t, "POST", url+"/api/v2/tables", `[{"number":2,"name":"second","indicators":[{"id":"x"}]},{"number":3,"name":"third","indicators":[{"id":"x"}]}]`); r.status != 200 {
		t.Fatalf("%s", r.body)
	}
	for _, saved := range []string{"3 a", "2 c", "2 b"} {
		table, id, _ := strings.Cut(saved, " ")
		if r := send(t, "POST", url+"/data/v1/save?id="+table, `{"id":"`+id+`","data":{"1672531200":[`+table+`]}}`); r.status != 200 {
			t.Fatalf("%s", r.body)
		}
	}
	for body, want := range map[string]string{
		`{}`:                         "b[2] c[2] a[3] of 3",
		`{"subjectIds":["a","b"]}`:   "b[2] a[3] of 2",
		`{"tableId":3}`:              "a[3] of 1",
		`{"limit":2}`:                "b[2] c[2] of 3",
		`{"offset":1,"limit":2}`:     "c[2] a[3] of 3",
		`{"offset":2}`:               "a[3] of 3",
		`{"offset":3}`:               "of 3",
		`{"startTime":"2023-01-02"}`: "of 0",
	} {
		var response struct {
			Data struct {
				Rows []struct {
					ID   string
					Data map[string][]int
				}
				Count int
			}
		}
		r := send(t, "POST", url+"/data/v1/search", body)
		err := json.Unmarshal([]byte(r.body), &response)
		got := ""
		for _, row := range response.Data.Rows {
			got += fmt.Sprintf("%s%v ", row.ID, row.Data["1672531200"])
		}
		if got += fmt.Sprint("of ", response.Data.Count); got != want || err != nil || r.status != 200 {
			t.Errorf("%s: got %s, want %s: %s", body, got, want, r.body)
		}
	}
}
