package nodehttp

import (
	"strings"
	"testing"
)

func TestEachCallerLearnsOfMissingDataWhatItMayRead(t *testing.T) {
	s := openScreener(t)
	s.save("mean(close, 2q) > 0")
	h := s.handler(&Backend{Node: s.Node}, 1000, 1000)
	request := screenRequest{path: "/api/v2/screen", body: `{"saved":"top","universe":{"subjects":["33:1","33:2","gone"]}}`}
	for range 3 { // the last response comes from the cache
		for caller, detailed := range map[string]bool{"prices": true, "ann": false} {
			got := s.send(h, caller, request)
			for text, want := range map[string]bool{`"universe":2,"unknown":2,`: true, "missing_data": true, "mean(close": detailed, "unknown_subjects": detailed} {
				if strings.Contains(got, text) != want {
					t.Errorf("%s should be told %s: %t; got %s", caller, text, want, got)
				}
			}
		}
	}
}
