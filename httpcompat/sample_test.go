package httpcompat

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// oneSubject is a sample of one subject without reports.
type oneSubject struct{}

func (oneSubject) Load(ctx context.Context, b Caller) (int, error) {
	_, err := operation.Handler(b.Call).PutSubjects(ctx, &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{{Subject: protocol.Subject{Key: "us:ACME"}}}})
	return 1, err
}

const pathSample = "/api/v2/sample"

func TestSampleLoadsOnlyIntoAnEmptyServer(t *testing.T) {
	o := quiet()
	_, without := start(t, newModelBackend(), o)
	o.Sample = oneSubject{}
	_, url := start(t, newModelBackend(), o)
	for _, step := range []struct{ url, want string }{
		{without + pathSample, `"status":404,"detail":"this program has no sample data`},
		{url + pathSample + "?dry_run=perhaps", "expected true or false"},
		{url + pathSample + "?dry_run=true", `{"reports":0,"dry_run":true}`},
		{url + pathSample, `{"reports":1,"dry_run":false}`},
		{url + pathSample + "?dry_run=true", "only into a server without subjects"},
		{url + pathSample, "only into a server without subjects"},
	} {
		if got := ask(t, "POST", step.url, ""); !strings.Contains(got.body, step.want) {
			t.Errorf("%s: %s, want %s", step.url, got.body, step.want)
		}
	}
}

func TestSampleKeepsTheRulesOfWrites(t *testing.T) {
	o := quiet()
	o.Sample = oneSubject{}
	url, tokens := guardedServerWith(t, newModelBackend(), io.Discard, o)
	for _, user := range []string{"read", "write", "admin", "narrow"} {
		if got := ask(t, "POST", url+pathSample, "", "Authorization: Bearer "+tokens[user]); got.status != 403 {
			t.Errorf("%s: %d %s", user, got.status, got.body)
		}
	}
	owner := "Authorization: Bearer " + tokens["owner"]
	if got := ask(t, "POST", url+pathSample, "", owner, "Origin: https://other.example"); got.status != 403 {
		t.Errorf("from another origin: %d %s", got.status, got.body)
	}
	if got := ask(t, "POST", url+pathSample, "", owner); !strings.Contains(got.body, `"reports":1`) {
		t.Errorf("with the roles write and admin: %d %s", got.status, got.body)
	}
}
