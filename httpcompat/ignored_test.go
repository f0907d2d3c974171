package httpcompat

import (
	"strings"
	"testing"
)

// TestIgnoredFieldsSuggestNames holds what the headers say of fields that nobody reads, and the
// errors where they are refused.
func TestIgnoredFieldsSuggestNames(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	for _, c := range []struct{ path, body, ignored, meant string }{
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","subjects":"33:00000009","limt":3,"xyzzy":1}`, "limt, xyzzy", "limt=limit"},
		{"/kamaitachi/api/data/v1/period", `{"ids":"1001","subjects":"33:00000009","form":1,"supersede":true}`, "form, supersede", "form=from, supersede=superseded"},
		{"/kamaitachi/api/selection/v1/snapshot", `{"ids":"1001","selection":{"id":"concept","topic":"t","key_word":"x"}}`, "selection.key_word",
			"selection.key_word=selection.keyword"},
		{"/data/v1/save?id=1", `{"id":"33:1","data":{"1672502400":[1]},"declare_dat":0}`, "declare_dat", "declare_dat=declare_date"},
		{"/kamaitachi/api/data/v1/snapshot", `{"ids":"1001","subjects":"33:00000009","mood":1}`, "mood", ""},
	} {
		r := send(t, "POST", url+c.path, c.body)
		if ignored, meant := r.header.Get("Kamaitachi-Ignored"), r.header.Get("Kamaitachi-Did-You-Mean"); ignored != c.ignored || meant != c.meant {
			t.Errorf("%s %s: ignored %q, meant %q; want %q, %q (%s)", c.path, c.body, ignored, meant, c.ignored, c.meant, r.body)
		}
	}
	if r := send(t, "POST", url+"/api/v2/delete", `{"what":"reports","tabel":"1"}`); !strings.Contains(r.body, `did you mean \"table\"?`) {
		t.Errorf("a field of a delete that is not known: %s", r.body)
	}
	for _, path := range []string{"/kamaitachi/api/data/v1/snapshot", "/kamaitachi/api/data/v1/period", "/kamaitachi/api/selection/v1/period",
		"/kamaitachi/api/data/v1/cache/reset"} {
		if r := send(t, "POST", url+path+"?limit=1", `{}`); r.header.Get("Kamaitachi-Ignored") != "limit" || strings.Contains(r.body, "parameter") {
			t.Errorf("%s?limit=1: ignored %q: %s", path, r.header.Get("Kamaitachi-Ignored"), r.body)
		}
	}
	for _, path := range []string{"/api/v2/snapshot", "/api/v2/period", "/api/v1/snapshot/recent"} {
		if r := send(t, "POST", url+path+"?limit=1", `{}`); !strings.Contains(r.body, `unknown query parameter \"limit\"; this path accepts none`) {
			t.Errorf("%s?limit=1: %s", path, r.body)
		}
	}
}
