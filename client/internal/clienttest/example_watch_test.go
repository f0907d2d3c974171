package clienttest_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Follow the subject with the highest income until another one overtakes it.
func ExampleClient_Watch() {
	addr, stop := exampleNode()
	defer stop()
	ctx := context.Background()
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()

	type share struct {
		Subject         string
		OperatingIncome float64
	}
	leader := &protocol.Screen{Columns: []protocol.ScreenColumn{{Of: "operating_income"}},
		Sort: []protocol.ScreenKey{{Of: "operating_income"}}, Limit: 1}
	for event, err := range c.Watch(ctx, leader) {
		if err != nil {
			log.Fatal(err)
		}
		for _, change := range event.Changes {
			fmt.Println(change.Subject, "entered:", change.Entered, "left:", change.Left)
		}
		page, err := client.Collect[share](event.Page)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Println("the leader is", page[0].Subject, "with", page[0].OperatingIncome)
		if event.Previous != nil {
			break
		}
		// Usually another program writes.
		report := protocol.Report{Subject: "33:300033", ReportDate: client.Day(time.Date(2023, time.March, 31, 0, 0, 0, 0, time.UTC)),
			Values: []float64{130, 13}}
		if _, err := c.Put(ctx, &protocol.Put{Reports: []protocol.Report{report}}); err != nil {
			log.Fatal(err)
		}
	}
	// Output:
	// the leader is 33:300059 with 110
	// 33:300059 entered: false left: true
	// 33:300033 entered: true left: false
	// the leader is 33:300033 with 130
}
