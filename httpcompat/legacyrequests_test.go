package httpcompat

import (
	"strings"
	"testing"
)

func TestOnlyTheRoutesOfTheLegacyServerAcceptItsRequests(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	const ids = `{"ids":"1001",`
	for _, c := range []struct{ route, legacy, same string }{
		{"snapshot", `"subjects":"33:00000009","topic":"stock_a_listing_pool"}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","limit":9223372036854775807}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","limit":-7}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","offset":-7}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","method":"code"}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","timestamp":1703952000000}`, `"topic":"stock_a_listing_pool"}`},
		{"snapshot", `"topic":"stock_a_listing_pool","from":1703952000,"to":1603952000}`, `"subjects":"nobody"}`},
		{"period", `"subjects":"33:00000009","from":1,"to":9223372036854775807}`, `"subjects":"33:00000009"}`},
		{"period", `"subjects":"33:00000009","from":-9223372036854775808,"to":1703980800000}`, `"subjects":"33:00000009"}`},
		{"period", `"subjects":"33:00000009","from":1603980800000,"to":1703980800000}`, `"subjects":"nobody"}`},
		{"period", `"subjects":"33:00000009","from":1703980800,"to":1603980800}`, `"subjects":"nobody"}`},
	} {
		path := url + "/kamaitachi/api/data/v1/" + c.route
		got, want := send(t, "POST", path, ids+c.legacy), send(t, "POST", path, ids+c.same)
		if got.body != want.body || !strings.HasPrefix(got.body, `{"status_code":0,`) {
			t.Errorf("%s %s:\n got %s\nwant %s", c.route, c.legacy, got.body, want.body)
		}
		if r := send(t, "POST", url+"/api/v2/"+c.route, ids+c.legacy); r.status != 400 {
			t.Errorf("/api/v2/%s %s: %s", c.route, c.legacy, r.body)
		}
	}
}

func TestIgnoredParametersAreListedWithIgnoredFields(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	r := send(t, "POST", url+"/kamaitachi/api/data/v1/snapshot?_=1&_=2&a%2Cb=3", `{"ids":"1001","subjects":"33:00000009","method":"code","mood":1}`)
	if got, want := r.header.Get("Kamaitachi-Ignored"), `_, "a,b", method, mood`; got != want {
		t.Errorf("ignored %s, want %s", got, want)
	}
	for method, path := range map[string]string{"POST": "/data/v1/save?id=1&dry=1", "DELETE": "/data/v1/delete/33:00000009?tableId=1&dry=1"} {
		if r := send(t, method, url+path, `{"id":"33:1","data":{"1672502400":[1]}}`); r.status != 400 || !strings.Contains(r.body, "unknown query parameter") {
			t.Errorf("%s: %s", path, r.body)
		}
	}
}

func TestAnUnknownFieldIsNotBlamedOnTheDefaultIndicators(t *testing.T) {
	_, url := start(t, newModelBackend().load(t), quiet())
	send(t, "POST", url+"/api/v2/tables", `[{"name":"finance","indicators":[{"id":"parent_holder_net_profit"}]}]`)
	r := send(t, "POST", url+"/kamaitachi/api/data/v1/snapshot", `{"subjects":"33:00000009","field":"stock_code"}`)
	if !strings.Contains(r.body, "stock_code") || strings.Contains(r.body, "at least one indicator") {
		t.Error(r.body)
	}
}
