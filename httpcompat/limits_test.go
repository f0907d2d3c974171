package httpcompat

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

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
