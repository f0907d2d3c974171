package clienttest_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server"
)

// exampleNode starts a node in memory with two subjects, one of them restated, and returns its
// address.
func exampleNode() (addr string, stop func()) {
	o := server.Options{Dir: "data", Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)}
	o.Store.FS = vfs.NewMem()
	o.Catalog = []protocol.Table{{Number: 1, Name: "finance", DefaultReportType: "0408",
		Indicators: []protocol.Indicator{{ID: "operating_income", Code: "1001"}, {ID: "net_profit", Code: "1004"}}}}
	node, err := server.Open(o)
	if err != nil {
		log.Fatal(err)
	}
	day := func(year int, month time.Month, day int) time.Time {
		return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	}
	_, err = node.Put(context.Background(), &protocol.Put{Reports: []protocol.Report{
		{Subject: "33:300033", ReportDate: client.Day(day(2022, time.September, 30)), DeclareDate: client.OnDay(day(2022, time.October, 20)), Values: []float64{90, 9}},
		{Subject: "33:300033", ReportDate: client.Day(day(2022, time.December, 31)), DeclareDate: client.OnDay(day(2023, time.March, 1)), Values: []float64{120, 12}},
		{Subject: "33:300033", ReportDate: client.Day(day(2022, time.December, 31)), DeclareDate: client.OnDay(day(2023, time.August, 1)), Values: []float64{100, 10}},
		{Subject: "33:300059", ReportDate: client.Day(day(2022, time.December, 31)), DeclareDate: client.OnDay(day(2023, time.March, 10)), Values: []float64{110, protocol.Missing}},
	}})
	if err != nil {
		log.Fatal(err)
	}
	return node.Addr().String(), func() { node.Close() }
}

// The newest reports of two shares, ranked by a figure; then the same as it was known before a
// restatement.
func Example() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	type share struct {
		Subject string
		Income  float64 `kama:"operating_income"`
	}
	q := protocol.Snapshot{Ranking: protocol.Ranking{Field: "operating_income"}, Subjects: []string{"33:300033", "33:300059"}}
	show := func() {
		shares, err := client.Fetch[share](ctx, c, &q)
		if err != nil {
			log.Fatal(err)
		}
		for _, s := range shares {
			fmt.Println(s.Subject, s.Income)
		}
	}
	show()
	fmt.Println("as known on 28 March 2023:")
	q.KnownAt = client.EndOfDay(time.Date(2023, time.March, 28, 0, 0, 0, 0, time.UTC))
	show()
	// Output:
	// 33:300059 110
	// 33:300033 100
	// as known on 28 March 2023:
	// 33:300033 120
	// 33:300059 110
}

// The most recent reports of one share, newest first. A value that is missing is not zero.
func ExampleClient_Recent() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	var r protocol.Result
	q := protocol.Recent{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:300033"}, Limit: 2}
	if err := c.Recent(ctx, &q, &r); err != nil {
		log.Fatal(err)
	}
	type quarter struct {
		ReportDate time.Time
		Income     *float64 `kama:"1001"`
	}
	for row, err := range client.Scan[quarter](&r) {
		if err != nil {
			log.Fatal(err)
		}
		if row.Income != nil {
			fmt.Println(row.ReportDate.Format(time.DateOnly), *row.Income)
		}
	}
	// Output:
	// 2022-12-31 100
	// 2022-09-30 90
}

// A watch list that is asked over and over: the node keeps the query, and each execution says what
// it has otherwise.
func ExampleClient_Prepare() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	list, err := c.Prepare(ctx, &protocol.Snapshot{
		View:     protocol.View{IDs: []string{"operating_income"}},
		Subjects: []string{"33:300033", "33:300059"},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer list.Close()
	var r protocol.Result
	for _, change := range []protocol.Change{
		{}, // as it was prepared
		{Order: protocol.Some(protocol.Ascending), Limit: protocol.Some(1)},
		{Timestamp: client.EndOfDay(time.Date(2022, time.September, 30, 0, 0, 0, 0, time.UTC))},
	} {
		if err := list.Execute(ctx, &change, &r); err != nil {
			log.Fatal(err)
		}
		fmt.Println(r.Rows(), "rows, first", r.Subjects[0].Key, r.Value(0, 0))
	}
	// Output:
	// 2 rows, first 33:300059 110
	// 1 rows, first 33:300033 100
	// 1 rows, first 33:300033 90
}

// A write returns the index that shows it. With AtLeast, another client reads that write on any
// node. The client that has written needs no option.
func ExampleAtLeast() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	type report struct {
		Subject         string
		ReportDate      time.Time
		OperatingIncome float64
	}
	lastDay := time.Date(2023, time.December, 31, 0, 0, 0, 0, time.UTC)
	index, err := client.PutStructs(ctx, c, "finance", []report{{"33:300033", lastDay, 130}})
	if err != nil {
		log.Fatal(err)
	}
	var r protocol.Result
	q := protocol.Recent{View: protocol.View{IDs: []string{"1001"}}, Subjects: []string{"33:300033"}, Limit: 1}
	if err := c.Recent(ctx, &q, &r, client.AtLeast(index)); err != nil {
		log.Fatal(err)
	}
	fmt.Println(r.Value(0, 0), r.Applied >= index)
	// Output:
	// 130 true
}

// The answer is as long as there are subjects, and comes page by page.
func ExampleClient_Pages() {
	addr, stop := exampleNode()
	defer stop()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	q := &protocol.Search{Limit: 1} // subjects on a page
	for page, err := range c.Pages(context.Background(), q) {
		if err != nil {
			log.Fatal(err)
		}
		for row := range client.Rows(page) {
			income, known := row.Value(0)
			fmt.Println(row.Subject().Key, client.Time(row.Head().ReportDate).Format(time.DateOnly), income, known)
		}
	}
	// Output:
	// 33:300033 2022-09-30 90 true
	// 33:300033 2022-12-31 100 true
	// 33:300059 2022-12-31 110 true
}

// What the node says of a wrong question comes back as a *protocol.Error inside a *client.Error.
func ExampleError() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	var r protocol.Result
	err = c.Get(ctx, &protocol.Get{Subject: "33:999999"}, &r)
	fmt.Println(errors.Is(err, protocol.ErrNotFound))
	// Output:
	// true
}
