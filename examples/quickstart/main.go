// Quickstart writes a few reports and ranks them: as they are, and as they were known before a
// restatement.
//
//	go run ./examples/quickstart -addr 127.0.0.1:7080
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const table = "quickstart"

// report is a row of the table. A field is the column of its name, or that of its tag.
type report struct {
	Subject     string
	ReportDate  time.Time
	DeclareDate time.Time
	Revenue     float64
	Staff       *int `kama:"employees"` // nil if it is missing
}

func main() {
	addr := flag.String("addr", client.DefaultAddress, "native address of a node or gateway")
	flag.Parse()
	c, err := client.Open(client.Options{Addresses: []string{*addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	if err := run(context.Background(), c); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, c *client.Client) error {
	// A table that exists is left as it is.
	_, err := c.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: table, DefaultReportType: "annual",
		Indicators: []protocol.Indicator{{ID: "revenue", Unit: "CNY"}, {ID: "employees"}}}}})
	if err != nil {
		return err
	}
	year := day(2024, time.December, 31)
	_, err = client.PutStructs(ctx, c, table, []report{
		{Subject: "demo:north", ReportDate: year, DeclareDate: day(2025, time.March, 1), Revenue: 120, Staff: new(40)},
		{Subject: "demo:north", ReportDate: year, DeclareDate: day(2025, time.August, 1), Revenue: 90, Staff: new(40)}, // restated
		{Subject: "demo:south", ReportDate: year, DeclareDate: day(2025, time.March, 10), Revenue: 100},
	})
	if err != nil {
		return err
	}

	q := &protocol.Snapshot{
		View:     protocol.View{Table: table},
		Ranking:  protocol.Ranking{Field: "revenue"},
		Subjects: []string{"demo:north", "demo:south"},
	}
	fmt.Println("by revenue:")
	if err := show(ctx, c, q); err != nil {
		return err
	}
	fmt.Println("as known on 1 June 2025:")
	q.KnownAt = client.EndOfDay(day(2025, time.June, 1))
	return show(ctx, c, q)
}

func show(ctx context.Context, c *client.Client, q *protocol.Snapshot) error {
	reports, err := client.Fetch[report](ctx, c, q)
	if err != nil {
		return err
	}
	for _, r := range reports {
		if r.Staff == nil {
			fmt.Printf("  %s %v\n", r.Subject, r.Revenue)
			continue
		}
		fmt.Printf("  %s %v, %d employees\n", r.Subject, r.Revenue, *r.Staff)
	}
	return nil
}

func day(year int, month time.Month, day int) time.Time {
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}
