// Ranking prints the companies of the sample with the most assets, as known at the end of 2016.
//
//	kamaitachi node -sample
//	go run ./examples/ranking -addr localhost:7080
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

func main() {
	addr := flag.String("addr", client.DefaultAddress, "native address of a node or gateway")
	flag.Parse()
	rank(context.Background(), *addr)
}

func rank(ctx context.Context, addr string) {
	type company struct {
		Name   string
		Assets float64
	}
	day := client.EndOfDay(time.Date(2016, 12, 31, 0, 0, 0, 0, time.Local))
	c, err := client.Open(client.Options{Addresses: []string{addr}})
	check(err)
	defer c.Close()
	top, err := client.Fetch[company](ctx, c, &protocol.Snapshot{Topic: "us_listed", Timestamp: day,
		View: protocol.View{KnownAt: day}, Ranking: protocol.Ranking{Field: "assets", Limit: 3}})
	check(err)
	for _, row := range top {
		fmt.Printf("%s: %.0f billion\n", row.Name, row.Assets/1e9)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
