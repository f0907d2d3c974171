package e2e_test

import (
	"strings"
	"testing"
)

// TestTheUniverseIsThatOfTheDay imports companies with a history, one of them delisted since, and
// asks for the market on several days: over a restart, and after an export and an import in each
// form.
func TestTheUniverseIsThatOfTheDay(t *testing.T) {
	data, dir := t.TempDir(), t.TempDir()
	node := start(t, data)
	native, http := node.addrs["native"], node.addrs["http"]
	must(t, "import", "-addr", native, fileIn(t, dir, "market.csv", "subject,report_date,name,status,topics,tag.industry,effective,1001\n"+
		"A,2014-12-31,Alpha,,market,banks,,1\nB,2014-12-31,Beta,,market,,,2\nC,2014-12-31,Gamma,,,,,3\n"+
		"B,,Beta Holding,,,,2015-06-01,\nB,,,213002,;,,2020,\nC,,,,market,chips,2016-02-29,\nA,,,,,;,2018-01-01,\n"))
	market := func(addr, day string) string {
		out := must(t, "query", "snapshot", "-addr", addr, "-topic", "market", "-ids", "1001,name", "-field", "subject", "-order", "asc", "-at", day, "-o", "csv")
		var names []string
		for _, row := range strings.Split(strings.TrimSpace(out), "\n")[1:] {
			names = append(names, strings.Split(row, ",")[1])
		}
		return strings.Join(names, ", ")
	}
	days := map[string]string{"2015-05-31": "Alpha, Beta", "2015-06-01": "Alpha, Beta Holding", "2016-02-28": "Alpha, Beta Holding",
		"2016-02-29": "Alpha, Beta Holding, Gamma", "2019-12-31": "Alpha, Beta Holding, Gamma", "2020-01-01": "Alpha, Gamma"}
	check := func(when, addr string) {
		t.Helper()
		for day, want := range days {
			if got := market(addr, day); got != want {
				t.Errorf("%s the market of %s is %s, want %s", when, day, got, want)
			}
		}
	}
	check("at first", native)
	_, history := ask(t, http, "GET /api/v2/subjects?history=true&topic=market&at=2015-01-01&tag.industry=banks", "")
	if !strings.Contains(history, `"versions":[{"effective":null,"name":"Alpha"`) || !strings.Contains(history, `{"effective":"2018-01-01","tags":{"industry":[]}}]`) {
		t.Errorf("the history of A is %s", history)
	}
	if _, said := ask(t, http, "POST /api/v2/subjects", `[{"subject":"B","topics":["market"]},{"subject":"A","status":"213001"}]`); !strings.Contains(said, `{"count":2,"shadowed":["B"]}`) {
		t.Errorf("what today does not show is answered %s", said)
	}
	forms := map[string]string{"csv": must(t, "export", "-addr", native, "-format", "csv"), "ndjson": must(t, "export", "-addr", native, "-format", "ndjson")}
	node.stop(t)
	native = start(t, data).addrs["native"]
	check("after a restart", native)
	for form, text := range forms {
		other := start(t, t.TempDir()).addrs["native"]
		must(t, "import", "-addr", other, fileIn(t, dir, "back."+form, text))
		check("read back from "+form, other)
		if again := must(t, "export", "-addr", other, "-format", form); again != text {
			t.Errorf("exported again it is %s, was %s", again, text)
		}
	}
	must(t, "subject", "rename", "-addr", native, "-yes", "B", "B2")
	check("after a rename", native)
}

func TestAPostOfSubjectsAddsTopicsUnlessItReplaces(t *testing.T) {
	t.Parallel()
	http := start(t, t.TempDir()).addrs["http"]
	for _, c := range [][3]string{{"", `"sp500"`, `["sp500"]`}, {"", `"ndx"`, `["ndx","sp500"]`}, {"", "", `["ndx","sp500"]`},
		{"?replace=true", `"dow"`, `["dow"]`}} {
		ask(t, http, "POST /api/v2/subjects"+c[0], `[{"subject":"A","topics":[`+c[1]+`]}]`)
		if _, got := ask(t, http, "GET /api/v2/subjects", ""); !strings.Contains(got, `"topics":`+c[2]) {
			t.Errorf("after %q: %s", c, got)
		}
	}
}
