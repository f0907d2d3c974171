//go:build unix

package api_test

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

func TestAnEndUserFindsOnlyGrantedSubjectsByOtherNames(t *testing.T) {
	r, g := startRetail(t, func(*clustertest.Cluster) {})
	r.loadGrants()
	const list = `{"saved":"best","universe":{"subjects":["s28","s01","private:1"]}}`
	r.address = g.HTTP
	ann := r.holder([]string{"best"}, []string{"best"})
	next := ann.events(`POST watch {"watches":[{"id":"w","screen":` + list + `}]}`)
	next("page", `"s28"`)

	r.write(`POST subjects/rename {"from":"private:1","to":"private:new"}`)
	r.write(`POST subjects/rename {"from":"s01","to":"OTHER"}`) // The screen does not return this stock.
	r.write(`POST subjects/rename {"from":"s28","to":"NEW"}`)
	const renamed = `"renamed":{"s28":"NEW"}`
	next("page", renamed, `"subject":"NEW"`)
	r.write(`POST subjects [{"subject":"NEW","tags":{"alias.isin":["US0378331005"]}},{"subject":"private:new","tags":{"alias":["US0378 account"]}}]`)

	for _, ann.address = range []string{r.cluster.Nodes[0].HTTP, g.HTTP} {
		for range 3 { // until the response is cached
			ann.rows("POST screen "+list, "NEW", renamed)
		}
		ann.rows(`POST screen {"saved":"best","universe":{"subjects":["s28"]},"cursor":true}`, "NEW", renamed)
		ann.rows(`POST history {"saved":"best","subject":"s28"}`, "NEW", renamed)
		ann.discreet(404, `POST history {"saved":"best","subject":"private:1"}`)
		ann.rows("GET subjects?q=s28", "NEW")
		ann.rows("GET subjects?q=US0378", "NEW")
		ann.rows("GET subjects?q=private:1", "")
		if header := ann.discreet(200, "GET screens/best?subjects=s28&format=csv").Header.Get("Kamaitachi-Renamed"); header != "s28=NEW" {
			t.Errorf("the header of a table is %q", header)
		}
	}

	if header := r.want(200, "GET export?table=quotes&subjects=s28,s01,s02,s28").Header.Get("Kamaitachi-Renamed"); header != "s01=OTHER&s28=NEW" {
		t.Errorf("the header of an export is %q", header)
	}

	r.want(200, `POST /data/v1/search {"tableId":"quotes","subjectIds":["s01","s02"]}`, `"renamed":{"s01":"OTHER"}`)

	r.want(400, `POST rows {"table":"quotes","rows":[{"subject":"s28","report_date":"2024-01-02","last":1}]}`, `renamed to \"NEW\"`)
	r.want(400, `POST subjects [{"subject":"s28"}]`, "reuse_keys")
	r.write(`POST subjects?reuse_keys=true [{"subject":"s28"}]`)
	next("page", `"data":[]`)
	ann.rows("POST screen "+list, "")
}
