package httpcompat

import (
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/telemetry/reqtrace"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

// TestRequestsAreLoggedWithWhatTheyAskAndWhoAsked sets a limit that every request is over.
func TestRequestsAreLoggedWithWhatTheyAskAndWhoAsked(t *testing.T) {
	var log testlog.Log
	o := quiet()
	o.Observe = reqtrace.New(reqtrace.Options{Limits: reqtrace.Limits{Slow: time.Nanosecond}, Logger: log.Logger()})
	url, tokens := guardedServerWith(t, newModelBackend().load(t), &testlog.Log{}, o)
	for _, c := range []struct{ method, path, body, user, want string }{
		{"POST", pathSnapshot, `{"subject_keys":["33:00000001"],"ids":["operating_income"],"limit":3}`, "read",
			`operation=SNAPSHOT query="ids=operating_income with=1 limit=3 subjects=33:00000001" user=read client=127.0.0.1`},
		{"POST", pathSnapshot, `{"ids":7}`, "read", `query="{\"ids\":7}" user=read`},
		{"GET", "/api/v2/subjects?topic=none", "", "read", `operation=SUBJECTS query="topic=none" user=read`},
		{"POST", "/data/v1/save?id=1", `{"id":"33:1","data":{"1672502400":[47114711]}}`, "write", `operation=PUT query="table=1 reports={subject=33:1 `},
		{"POST", "/data/v1/save?id=1", `{"id":"33:1","data":{"1672502400":[47114711,"x"]}}`, "write", `operation=PUT query="id=1" user=write`},
		{"POST", pathSnapshot, `{}`, "", ""}, // a stranger cannot fill the log
		{"GET", "/health", "", "", ""},
	} {
		log.Take()
		authorization := "X-None: 1"
		if c.user != "" {
			authorization = "Authorization: Bearer " + tokens[c.user]
		}
		r := ask(t, c.method, url+c.path, c.body, authorization, "X-Kamaitachi-Log: 1")
		text := log.String()
		if !strings.Contains(text, c.want) || c.want == "" && text != "" || strings.Contains(text, "47114711") || strings.Contains(text, "kt_") {
			t.Errorf("%s %s: %d; want %s, the log says:\n%s", c.path, c.body, r.status, c.want, text)
		}
	}
}
