package httpcompat

import (
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/net/sniff"
)

func TestTheConsoleLearnsTheNativePort(t *testing.T) {
	o := quiet()
	o.Ports = &sniff.Ports{}
	_, url := start(t, newModelBackend().load(t), o)
	if got := ask(t, "GET", url+"/console/", ""); !strings.Contains(got.body, `name="native" content=""`) {
		t.Errorf("without a native port the page is %s", got.body)
	}
	o.Ports.SetNative("[::]:7081")
	if got := ask(t, "GET", url+"/console/", ""); !strings.Contains(got.body, `name="native" content="kama 7081"`) {
		t.Errorf("the page is %s", got.body)
	}
}

func TestBrowsersAreLedToTheConsole(t *testing.T) {
	o := quiet()
	o.Prefix = "/data"
	_, url := start(t, newModelBackend().load(t), o)
	const browser = "Accept: text/html,application/xhtml+xml,*/*;q=0.8"
	ask := func(path, header string) reply {
		t.Helper()
		r, err := http.NewRequest("GET", url+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		name, value, _ := strings.Cut(header, ": ")
		r.Header.Set(name, value)
		answer, err := http.DefaultTransport.RoundTrip(r) // follows nothing
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return reply{answer.StatusCode, answer.Header, string(text)}
	}
	for _, c := range []struct {
		path, header, to string
		status           int
	}{
		{"/", browser, "console/", 302}, {"/data/", browser, "console/", 302}, {"/console", "Accept: */*", "console/", 302},
		{"/", "Accept: */*", "", 404}, {"/nothing", browser, "", 404}, {"/console/nothing", browser, "", 404}, {"/console/../stats", browser, "", 404},
		{"/console/index.html", browser, "", 404}, {"/console/", browser, "", 200}, {"/data/console/", browser, "", 200},
	} {
		got := ask(c.path, c.header)
		if got.status != c.status || got.header.Get("Location") != c.to {
			t.Errorf("%s with %s: %d to %q, want %d to %q", c.path, c.header, got.status, got.header.Get("Location"), c.status, c.to)
		}
		if got.status == 404 && !strings.HasPrefix(got.body, `{"code":404,`) {
			t.Errorf("%s with %s: %s", c.path, c.header, got.body)
		}
	}
}

func TestTheConsoleHasAllItsFilesAndAStrictPolicy(t *testing.T) {
	url, _ := guardedServer(t, newModelBackend().load(t), io.Discard) // nobody needs credentials for it
	page := ask(t, "GET", url+"/console/", "")
	files := regexp.MustCompile(`(?:src|href)="([^"]+)"`).FindAllStringSubmatch(page.body, -1)
	if len(files) != 3 || !strings.Contains(page.body, `name="users" content="yes"`) {
		t.Fatalf("the page is %s", page.body)
	}
	kinds := map[string]string{"js": "text/javascript", "css": "text/css", "svg": "image/svg+xml", "": "text/html"}
	for _, name := range append(files, []string{"", ""}) {
		got := ask(t, "GET", url+"/console/"+name[1], "")
		_, kind, _ := strings.Cut(name[1], ".")
		policy := got.header.Get("Content-Security-Policy")
		if got.status != 200 || got.body == "" || !strings.HasPrefix(got.header.Get("Content-Type"), kinds[kind]) ||
			!strings.HasPrefix(policy, "default-src 'none'; script-src 'self';") || strings.Contains(policy, "unsafe") {
			t.Errorf("%q: %d %v", name[1], got.status, got.header)
		}
		if strings.Contains(got.header.Get("Cache-Control"), "immutable") != (name[1] != "") {
			t.Errorf("%q: Cache-Control %s", name[1], got.header.Get("Cache-Control"))
		}
	}
	if got := ask(t, "GET", url+"/console/", "", "Host: rebound.example"); got.status != 421 {
		t.Errorf("under a foreign name: %d", got.status)
	}
	if got := ask(t, "POST", url+"/console/", ""); got.status != 404 {
		t.Errorf("POST: %d", got.status)
	}
}

func TestWhoamiSaysWhatAUserMay(t *testing.T) {
	url, tokens := guardedServer(t, newModelBackend().load(t), io.Discard)
	for user, want := range map[string]string{
		"read":   `{"name":"read","roles":["read"],"tables":[]}`,
		"narrow": `{"name":"narrow","roles":["read","write"],"tables":["ops"]}`,
	} {
		if got := ask(t, "GET", url+"/api/v2/whoami", "", "Authorization: Bearer "+tokens[user]); !strings.Contains(got.body, want) {
			t.Errorf("%s is %s", user, got.body)
		}
	}
}
