package httpcompat

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAnErrorNamesTheListThatIsTooLong(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, c := range []struct {
		path, before, field, item, after string
		most                             int
	}{
		{"screen", `{`, "sort", `{"of":"x"}`, `}`, protocol.MaxScreenKeys},
		{"screen", `{`, "columns", `{"as":"a","of":"x"}`, `}`, protocol.MaxIndicators},
		{"screen", `{`, "filters", `{"column":"x","in":["a"]}`, `}`, protocol.MaxFilters},
		{"screen", `{"filters":[{"column":"x",`, "in", `"a"`, `}]}`, protocol.MaxIndicators},
		{"screen/dates", `{`, "at", `"2020"`, `}`, protocol.MaxBacktestDates},
		{"watch", `{`, "watches", `{"id":"w#","screen":{}}`, `}`, 256},
		{"tables", `[{"name":"t",`, "indicators", `{"id":"x"}`, `}]`, protocol.MaxIndicators},
		{"tables", `[{"name":"t","screens":[{"name":"s",`, "sort", `{"of":"x"}`, `}]}]`, protocol.MaxScreenKeys},
	} {
		items := make([]string, c.most+1)
		for i := range items {
			items[i] = strings.Replace(c.item, "#", strconv.Itoa(i), 1)
		}
		body := c.before + `"` + c.field + `":[` + strings.Join(items, ",") + `]` + c.after
		r := send(t, "POST", url+"/api/v2/"+c.path, body)
		var problem struct{ Field, Detail string }
		if err := json.Unmarshal([]byte(r.body), &problem); err != nil || problem.Field != c.field || !strings.Contains(problem.Detail, "more than") {
			t.Errorf("%s of %s: %.300s", c.field, c.path, r.body)
		}
	}
}

func TestAnErrorDoesNotRepeatAnOversizedName(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, name := range []string{strings.Repeat("x", 100_000), strings.Repeat("x ", 50_000)} {
		for _, c := range [][2]string{
			{"/api/v2/screen", `{"table":"NAME"}`},
			{"/api/v2/screen", `{"NAME":1}`},
			{"/api/v2/rows", `{"table":"NAME","rows":[{"subject":"a","report_date":1,"x":1}]}`},
			{"/api/v2/watch", `{"watches":[{"id":"w","screen":{"NAME":1}}]}`},
		} {
			r := send(t, "POST", url+c[0], strings.Replace(c[1], "NAME", name, 1))
			if r.status < 400 || len(r.body) > 2000 {
				t.Errorf("%s: status %d with %d bytes: %.200s", c, r.status, len(r.body), r.body)
			}
		}
	}
}
