package httpcompat

import "testing"

func TestQueriesAreLimitedOnlyByTheirOwnRate(t *testing.T) {
	once := Rate{PerSecond: 1e-3, Burst: 1}
	for _, c := range []struct {
		rates           Rates
		queries, health int
	}{{Rates{Default: once}, 200, 429}, {Rates{Query: once}, 429, 200}} {
		o := quiet()
		o.Rates = c.rates
		_, url := start(t, newModelBackend().load(t), o)
		check := func(method, path, body string, want int) {
			t.Helper()
			send(t, method, url+path, body)
			if got := send(t, method, url+path, body).status; got != want {
				t.Errorf("%+v: the second request to %s has status %d, want %d", c.rates, path, got, want)
			}
		}
		for _, name := range []string{"screen", "groups", "explain"} {
			check("POST", "/api/v2/"+name, goodBodies[name], c.queries)
		}
		for _, path := range []string{"subjects", "values?of=topic", "export"} {
			check("GET", "/api/v2/"+path, "", c.queries)
		}
		check("GET", "/health", "", c.health)
	}
}
