package examples_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

func newTestClient(t *testing.T) *client.Client {
	node, err := server.Open(server.Options{Dir: t.TempDir(), Listen: "127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { node.Close() })
	c, err := client.Connect(t.Context(), client.Options{Addresses: []string{node.Addr().String()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func TestTheGuideOfTheSDK(t *testing.T) {
	ctx, c := t.Context(), newTestClient(t)
	_, err := c.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{
		Name: "income", MarketZone: "Asia/Shanghai",
		Indicators: []protocol.Indicator{{ID: "revenue", Unit: "CNY", Kind: protocol.MeasureYTD}},
	}}})
	check(t, err)

	type filing struct {
		Subject     string
		ReportDate  time.Time
		DeclareDate time.Time
		Revenue     *float64 // nil if it is missing
	}
	day := func(y int, m time.Month, d int) time.Time { return time.Date(y, m, d, 0, 0, 0, 0, time.Local) }
	_, err = client.PutStructs(ctx, c, "income", []filing{
		{"33:000001", day(2023, 9, 30), day(2023, 10, 25), new(300.0)},
		{"33:000001", day(2023, 12, 31), day(2024, 3, 15), new(400.0)},
		{"33:000002", day(2023, 12, 31), day(2024, 3, 29), new(500.0)},
	})
	check(t, err)

	view, keys := protocol.View{Table: "income"}, []string{"33:000001", "33:000002"}
	year := protocol.Range{From: client.OnDay(day(2023, 1, 1)), To: client.EndOfDay(day(2023, 12, 31))}
	scenarios := []protocol.Query{
		// 1. Subjects over a time range
		&protocol.Period{View: view, Subjects: keys, Range: year},
		// 2. One subject's recent reports
		&protocol.Recent{View: view, Subjects: keys[:1], Limit: 4},
		// 3. Many subjects, sorted and paged
		&protocol.Snapshot{View: view, Subjects: keys, Ranking: protocol.Ranking{Field: "revenue", Offset: 0, Limit: 20}},
		// 4. Subjects at a date
		&protocol.Snapshot{View: view, Subjects: keys[:1], Timestamp: client.EndOfDay(day(2023, 9, 30))},
	}
	rows, err := client.Fetch[filing](ctx, c, scenarios[2])
	check(t, err)
	if rows[0].Subject != "33:000002" {
		t.Errorf("the ranking is %+v", rows)
	}
	for i, want := range [][]float64{{400, 300, 500}, {400, 300}, {500, 400}, {300}} {
		rows, err := client.Fetch[filing](ctx, c, scenarios[i])
		if !slices.EqualFunc(rows, want, func(f filing, revenue float64) bool { return *f.Revenue == revenue }) {
			t.Errorf("scenario %d: %+v, %v", i+1, rows, err)
		}
	}

	type stock struct {
		Subject string
		Sales   float64
	}
	page, err := client.FetchResult[stock](ctx, c, &protocol.Screen{
		Table: "income", Where: "sales > 100", Limit: 1,
		Columns: []protocol.ScreenColumn{{As: "sales", Of: "ttm(revenue)"}},
		Sort:    []protocol.ScreenKey{{Of: "sales"}},
	})
	check(t, err)
	if !slices.Equal(page.Rows, []stock{{"33:000002", 500}}) || page.Total != 2 || !page.More {
		t.Errorf("the screen gives %+v", page)
	}

	screen := &protocol.Screen{Table: "income", Limit: 1, Columns: []protocol.ScreenColumn{{As: "sales", Of: "ttm(revenue)"}}}
	var result protocol.ScreenResult
	cursor, err := c.Page(ctx, screen, "", &result)
	check(t, err)
	cursor, err = c.Page(ctx, screen, cursor, &result)
	check(t, err)
	stocks, err := client.Collect[stock](&result)
	if err != nil || cursor != "" || !slices.Equal(stocks, page.Rows) {
		t.Errorf("the second page is %+v with the cursor %q, %v", stocks, cursor, err)
	}

	for event, err := range c.Watch(ctx, screen) {
		check(t, err)
		stocks, err = client.Collect[stock](event.Page)
		if err != nil || !slices.Equal(stocks, []stock{{"33:000001", 400}}) {
			t.Errorf("the watch gives %+v, %v", stocks, err)
		}
		break
	}

	_, err = c.UpdateSubjects(ctx, []protocol.Subject{{Key: "us:AAPL", Name: "Apple Inc.", Topics: []string{"us_listed"}}})
	check(t, err)
	var found protocol.SubjectList
	err = c.Subjects(ctx, &protocol.ListSubjects{Query: "apple", Limit: 8}, &found)
	if err != nil || len(found.Subjects) != 1 {
		t.Errorf("the search finds %+v, %v", found, err)
	}
}

// Each paragraph of Go in the READMEs is part of a program that a test runs.
func TestTheGoOfTheREADMEsIsRun(t *testing.T) {
	read := func(path string) string {
		text, err := os.ReadFile(path)
		check(t, err)
		return strings.ReplaceAll(string(text), "\t", "")
	}
	programs := read("ranking/main.go") + read("readme_test.go") + read("../client/internal/faketest/fake_test.go")
	for _, page := range []string{"../README.md", "../README.zh.md", "../client/README.md"} {
		blocks := regexp.MustCompile("(?s)```go\n(.*?)```").FindAllStringSubmatch(read(page), -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no Go", page)
		}
		for _, block := range blocks {
			for code := range strings.SplitSeq(block[1], "\n\n") {
				if !strings.Contains(programs, code) {
					t.Errorf("%s: no test runs\n%s", page, code)
				}
			}
		}
	}
}
