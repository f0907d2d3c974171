package clienttest_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func exampleClient(t *testing.T) *client.Client {
	t.Helper()
	addr, stop := exampleNode()
	t.Cleanup(stop)
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

func date(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}

func expectFetched[T any](t *testing.T, c *client.Client, q protocol.Fetchable, want ...T) {
	t.Helper()
	before := protocol.Words(q)
	got, err := client.Fetch[T](t.Context(), c, q)
	if diff := cmp.Diff(want, got); err != nil || diff != "" || protocol.Words(q) != before {
		t.Errorf("%T %s: %v\n%s", q, protocol.Words(q), err, diff)
	}
}

type Filed struct {
	Subject     string
	ReportDate  time.Time
	DeclareDate *time.Time
}

type earnings struct {
	Filed
	Name      string `kama:",readonly"`
	Year      int
	Income    float64 `kama:"operating_income"`
	NetProfit *float64
	Note      chan int `kama:"-"`
}

var bothShares = []string{"33:300033", "33:300059"}

func TestEveryResultScansIntoStructs(t *testing.T) {
	c := exampleClient(t)
	first := earnings{Filed: Filed{"33:300033", date(2022, 12, 31), new(date(2023, 8, 1))}, Name: "33:300033", Year: 2022, Income: 100, NetProfit: new(10.0)}
	second := earnings{Filed: Filed{"33:300059", date(2022, 12, 31), new(date(2023, 3, 10))}, Name: "33:300059", Year: 2022, Income: 110}
	older := earnings{Filed: Filed{"33:300033", date(2022, 9, 30), new(date(2022, 10, 20))}, Name: "33:300033", Year: 2022, Income: 90, NetProfit: new(9.0)}
	expectFetched(t, c, &protocol.Snapshot{Subjects: bothShares}, second, first)
	expectFetched(t, c, &protocol.Snapshot{View: protocol.View{IDs: []string{"net_profit", "year", "operating_income"}}, Subjects: bothShares}, second, first)
	expectFetched(t, c, &protocol.Period{Subjects: bothShares}, first, older, second)
	expectFetched(t, c, &protocol.Recent{Subjects: bothShares, Limit: 1}, first, second)
	expectFetched(t, c, &protocol.Screen{}, first, second)
	expectFetched[earnings](t, c, &protocol.Screen{Where: "net_profit < 0"})
	expectFetched[earnings](t, c, &protocol.Period{Subjects: []string{"none"}})
	expectFetched[earnings](t, c, &protocol.Snapshot{Subjects: []string{"none"}})
	expectFetched(t, c, &protocol.Get{Subject: "33:300059"}, second.Filed) // it has columns that nobody named

	watched := &protocol.Snapshot{Subjects: bothShares,
		View: protocol.View{IDs: []string{"operating_income", "net_profit"}, With: protocol.WithSubjects | protocol.WithReports}}
	for e, err := range c.Watch(t.Context(), watched) {
		if err != nil {
			t.Fatal(err)
		}
		if got, err := client.Collect[earnings](e.Page); err != nil || !cmp.Equal(got, []earnings{second, first}) {
			t.Errorf("a watch: %+v, %v", got, err)
		}
		break
	}

	var groups protocol.GroupList
	err := c.Groups(t.Context(), &protocol.Groups{By: "category", Screen: protocol.Screen{Columns: []protocol.ScreenColumn{{As: "n", Of: "count()"}}}}, &groups)
	if err != nil {
		t.Fatal(err)
	}
	type group struct {
		Group string
		N     uint8
	}
	if got, err := client.Collect[group](&groups); err != nil || !cmp.Equal(got, []group{{"stock", 2}}) {
		t.Errorf("groups: %+v, %v", got, err)
	}
}

func TestUpdateSubjectsSetsWhatIsFilledIn(t *testing.T) {
	c := exampleClient(t)
	type row struct {
		Name, Status, Category string
		Listed                 *time.Time `kama:"listing_date"`
		Topics, Concepts       []string
		Profitable             *bool
	}
	screen := &protocol.Screen{Columns: []protocol.ScreenColumn{{As: "topics", Of: "topic"}, {As: "concepts", Of: `tag("concept")`},
		{As: "profitable", Of: "net_profit > 0"}}}
	update := func(s protocol.Subject) {
		t.Helper()
		s.Key = bothShares[0]
		if _, err := c.UpdateSubjects(t.Context(), []protocol.Subject{s}); err != nil {
			t.Fatal(err)
		}
	}
	update(protocol.Subject{Name: "同花顺", Status: "halted", Category: "fund", ListingDate: "2009-12-25", Topics: []string{"pool"}})
	update(protocol.Subject{Tags: []protocol.Tag{{Kind: "concept", Text: "ai"}}})
	first := row{"同花顺", "halted", "fund", new(date(2009, 12, 25)), []string{"pool"}, []string{"ai"}, new(true)}
	second := row{Name: bothShares[1], Status: protocol.DefaultStatus, Category: protocol.DefaultCategory}
	expectFetched(t, c, screen, first, second)
	update(protocol.Subject{Topics: []string{"tech"}})
	first.Topics = []string{"pool", "tech"}
	expectFetched(t, c, screen, first, second)
	if u := client.NewSubjectUpdate(protocol.Subject{Key: "k", FiscalYearEnd: 6}); u.Set != protocol.FieldFiscalYearEnd {
		t.Errorf("Set is %b", u.Set)
	}

	pages := 0
	for l, err := range c.SubjectPages(t.Context(), &protocol.ListSubjects{Query: "THS", Limit: 1}) {
		if pages++; err != nil || pages > 1 || len(l.Subjects) != 1 || l.Subjects[0].Name != "同花顺" {
			t.Fatalf("page %d of a search: %+v, %v", pages, l, err)
		}
	}
}

func TestPutStructsKeepsOtherColumns(t *testing.T) {
	c := exampleClient(t)
	q := &protocol.Period{Subjects: bothShares}
	want, err := client.Fetch[earnings](t.Context(), c, q)
	if err == nil {
		_, err = client.PutStructs(t.Context(), c, "finance", want) // changes nothing
	}
	if err != nil {
		t.Fatal(err)
	}
	type profit struct {
		Filed
		NetProfit *float32
	}
	inShanghai := want[2].Filed
	inShanghai.ReportDate = time.Date(2022, 12, 31, 0, 0, 0, 0, time.FixedZone("", 8*3600))
	if _, err := client.PutStructs(t.Context(), c, "finance", []profit{{want[0].Filed, nil}, {inShanghai, new(float32(0.1))}}); err != nil {
		t.Fatal(err)
	}
	want[0].NetProfit, want[2].NetProfit = nil, new(0.1)
	expectFetched(t, c, q, want...)

	type flags struct {
		Filed
		EPSBasic, Q1Audited bool
	}
	w, err := client.NewPut("t", []flags{{Filed{Subject: "a", ReportDate: time.Unix(90_000, 0).UTC()}, true, false}})
	wanted := &protocol.Put{Table: "t", Keep: protocol.Merge, IDs: []string{"eps_basic", "q1_audited"}, GuessedIDs: []string{"eps_basic", "q1_audited"},
		Reports: []protocol.Report{{Subject: "a", ReportDate: 90_000, Values: []float64{1, 0}}}}
	if diff := cmp.Diff(wanted, w); err != nil || diff != "" {
		t.Error(err, diff)
	}
}

func scanError[T any](v float64) error {
	_, err := client.Collect[T](&protocol.Result{IDs: []string{"v"}, Subjects: []*protocol.Subject{{Key: "a"}}, Values: []float64{v}})
	return err
}

func putError[T any](row T) error {
	_, err := client.NewPut("t", []T{row})
	return err
}

type valued[V any] struct {
	Filed
	V V
}

func TestMismatchesNameTheFieldAndTheColumn(t *testing.T) {
	filed := Filed{Subject: "a", ReportDate: date(2024, 12, 31)}
	for want, err := range map[string]error{
		`row 0 ("a"): struct mismatch: field V: column "v" has no value; use *float64`: scanError[struct{ V float64 }](protocol.Missing),

		`is 1.5, which int cannot hold`:     scanError[struct{ V int }](1.5),
		`is 300, which int8 cannot hold`:    scanError[struct{ V *int8 }](300),
		`is -1, which uint cannot hold`:     scanError[struct{ V uint }](-1),
		`which int64 cannot hold`:           scanError[struct{ V int64 }](1 << 63),
		`which float32 cannot hold`:         scanError[struct{ V float32 }](1e300),
		`is 2, which bool cannot hold`:      scanError[struct{ V bool }](2),
		`(float64), which time.Time cannot`: scanError[struct{ V time.Time }](1),
		`(float64), which string cannot`:    scanError[struct{ V string }](1),
		`no field for column "v"`:           scanError[struct{ Subject string }](1),
		`no column "w", only v, subject`:    scanError[struct{ V, W float64 }](1),
		`with protocol.WithSubjects`:        scanError[struct{ Name string }](1),
		`with protocol.WithReports`:         scanError[Filed](1),
		`is not a struct`:                   scanError[*Filed](1),
		`type []int is not supported`:       scanError[struct{ V []int }](1),
		`unknown tag option "omitempty"`: scanError[struct {
			V int `kama:"v,omitempty"`
		}](1),
		`column "v" belongs to V already`: scanError[struct {
			V, W int `kama:"v"`
		}](1),
		`no field to write as "report_date"`: putError(struct{ Subject string }{"a"}),
		`a report date is required`:          putError(Filed{Subject: "a"}),
		`has dates (time.Time), not string`:  putError(struct{ Subject, ReportDate string }{}),
		`which UpdateSubjects writes`:        putError(struct{ Name string }{}),
		`a number or a bool, not string`:     putError(valued[string]{filed, ""}),
		`NaN cannot be stored`:               putError(valued[float64]{filed, math.NaN()}),
		`9007199254740993 cannot be stored`:  putError(valued[int64]{filed, 1<<53 + 1}),
	} {
		if !errors.Is(err, client.ErrStruct) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestScanYieldsTheRowsBeforeTheFirstMismatch(t *testing.T) {
	r := &protocol.Result{IDs: []string{"v", "w"}, Subjects: []*protocol.Subject{{Key: "a"}, {Key: "b"}, {Key: "c"}},
		Values: []float64{1, 2, 3.5, 4, 5.5, 6}}
	var rows []struct{ V, W int }
	var last error
	for row, err := range client.Scan[struct{ V, W int }](r) {
		if last = err; err == nil {
			rows = append(rows, row)
		}
	}
	if len(rows) != 1 || rows[0].V != 1 || rows[0].W != 4 || last == nil || !strings.Contains(last.Error(), `row 1 ("b")`) {
		t.Errorf("%+v, %v", rows, last)
	}
}

func TestFetchedRowsSurviveLaterCalls(t *testing.T) {
	c := exampleClient(t)
	fetch := func(keys ...string) []earnings {
		rows, err := client.Fetch[earnings](t.Context(), c, &protocol.Snapshot{Subjects: keys})
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	first := fetch(bothShares[0])[0]
	for _, other := range fetch(bothShares...) {
		*other.DeclareDate = time.Time{}
	}
	if first.Subject != bothShares[0] || *first.NetProfit != 10 || !first.DeclareDate.Equal(date(2023, 8, 1)) {
		t.Errorf("the row has changed: %+v", first)
	}
}
