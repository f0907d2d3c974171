package httpcompat

import (
	"strings"
	"testing"
)

func TestAnExportRejectsEmptyLists(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, name := range []string{"subjects", "report_type"} {
		if r := send(t, "GET", url+"/api/v2/export?"+name+"=", ""); !strings.Contains(r.body, "the list is empty") {
			t.Errorf("%s: %s", name, r.body)
		}
	}
}

func TestASavedScreenRejectsEmptyLists(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, field := range []string{`"universe":{"subjects":[]}`, `"report_types":[]`} {
		r := send(t, "POST", url+"/api/v2/tables", `[{"name":"finance","screens":[{"name":"s",`+field+`}]}]`)
		if r.status != 400 || !strings.Contains(r.body, "would never have a row") {
			t.Errorf("%s: %d %s", field, r.status, r.body)
		}
	}
}

// TestDeleteOfEveryReportSaysSo holds that conditions which turn out empty delete nothing.
func TestDeleteOfEveryReportSaysSo(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for body, want := range map[string]string{
		`"what":"reports"`:                               "must be true",
		`"what":"reports","subjects":[]`:                 "the list is empty",
		`"what":"reports","subjects":"","from":null`:     "the list is empty",
		`"what":"reports","report_types":[],"to":"2023"`: "the list is empty",
		`"what":"reports","all":false`:                   "must be true",
		`"what":"reports","all":true,"from":"2023"`:      "omit it to delete only some",
		`"what":"table","all":true`:                      "omit it to delete only some",
		`"what":"reports","all":true,"dry_run":true`:     `{"data":{"reports":`,
		`"what":"reports","from":"2023","dry_run":true`:  `{"data":{"reports":`,
		`"what":"reports","undeclared":true,"all":false`: `{"data":{"reports":`,
	} {
		if r := send(t, "POST", url+"/api/v2/delete", `{"table":1,`+body+`}`); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s, want %s", body, r.body, want)
		}
	}
}
