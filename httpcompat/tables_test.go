package httpcompat

import (
	"strings"
	"testing"
)

// TestTablesAreWrittenAsTheyAreShown posts what GET answers to another backend.
func TestTablesAreWrittenAsTheyAreShown(t *testing.T) {
	from := startStrict(t, Options{})
	described := `[{"name":"finance","series":"quarter:3m,annual:12m","indicators":[{"id":"eps","kind":"ratio"}]},` +
		`{"name":"daily","cadence":"day","default_report_type":"day","indicators":[{"id":"close","code":"c","title":"Close","unit":"CNY","kind":"stock"}]}]`
	send(t, "POST", "http://"+from+"/api/v2/tables", described).want(t, 200, `"count":2`)
	send(t, "POST", "http://"+from+"/api/v2/delete", `{"what":"indicator","table":"macro","indicator":"gdp"}`).want(t, 200, `"indicators":1`)
	shown := send(t, "GET", "http://"+from+"/api/v2/tables", "")
	shown.want(t, 200, `"series":"quarter:3m, annual:12m"`, `"kind":"ratio"`, `"cadence":"day"`, `"kind":"stock"`, `"retired":true`)

	to := startStrict(t, Options{})
	send(t, "POST", "http://"+to+"/api/v2/delete", `{"what":"table","table":"macro"}`).want(t, 200, `"tables":1`)
	_, list, _ := strings.Cut(shown.body, `"data":`)
	send(t, "POST", "http://"+to+"/api/v2/tables", strings.TrimSuffix(list, "}")).want(t, 200, `"count":3`)
	if again := send(t, "GET", "http://"+to+"/api/v2/tables", ""); again.body != shown.body {
		t.Errorf("shown\n%s\nwritten and shown again\n%s", shown.body, again.body)
	}
	send(t, "POST", "http://"+to+"/api/v2/tables", `[{"name":"finance","series":"none","indicators":[{"id":"eps","kind":"none"}]}]`).want(t, 200, `"count":1`)
	if after := send(t, "GET", "http://"+to+"/api/v2/tables", ""); strings.Contains(after.body, "series") || strings.Contains(after.body, "ratio") {
		t.Errorf("series and kind were removed, and are shown: %s", after.body)
	}
}

func TestTablesWithConflictingNumbersAreAdopted(t *testing.T) {
	url := "http://" + startStrict(t, Options{}) + "/api/v2/tables"
	send(t, "POST", url, `[{"number":1,"name":"other"},{"number":7,"name":"finance"}]`).want(t, 200, `"count":2`)
	send(t, "GET", url, "").want(t, 200, `"number":1,"name":"finance"`, `"number":3,"name":"other"`)
}
