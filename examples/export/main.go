// Export prints every report of a table as CSV, page by page, so that the memory it takes does not
// depend on the size of the table.
//
//	go run ./examples/export -addr 127.0.0.1:7080 -table finance > finance.csv
package main

import (
	"context"
	"encoding/csv"
	"errors"
	"flag"
	"log"
	"os"
	"regexp"
	"strconv"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func main() {
	addr := flag.String("addr", client.DefaultAddress, "native address of a node or gateway")
	table := flag.String("table", "", "name of the table; default: the first")
	flag.Parse()
	c, err := client.Open(client.Options{Addresses: []string{*addr}})
	if err != nil {
		log.Fatal(err)
	}
	defer c.Close()
	out := csv.NewWriter(os.Stdout)
	err = export(context.Background(), c, *table, out)
	out.Flush()
	if err := errors.Join(err, out.Error()); err != nil {
		log.Fatal(err)
	}
}

// formula matches the start of a cell that a spreadsheet would run. Names contain no control
// characters, so only a semicolon can start a cell inside a field.
var formula = regexp.MustCompile(`(^|;)(['"\pZ\p{Cf}]*[-=+@＝＋－＠])`)

// guarded puts an apostrophe before each formula, as kamaitachi export does. An import removes it.
func guarded(name string) string { return formula.ReplaceAllString(name, "$1'$2") }

// export writes the reports of a table. Unlike kamaitachi export, it omits hidden subjects.
func export(ctx context.Context, c *client.Client, table string, out *csv.Writer) error {
	first := true
	for page, err := range c.Pages(ctx, &protocol.Search{Table: table, Limit: 500}) {
		if err != nil {
			return err
		}
		if first {
			first = false
			header := []string{"subject", "report_date"}
			for _, id := range page.IDs {
				header = append(header, guarded(id))
			}
			if err := out.Write(header); err != nil {
				return err
			}
		}
		for row := range client.Rows(page) {
			line := []string{guarded(row.Subject().Key), client.Time(row.Head().ReportDate).Format(time.DateOnly)}
			for column := range page.IDs {
				text := ""
				if v, known := row.Value(column); known {
					text = strconv.FormatFloat(v, 'g', -1, 64)
				}
				line = append(line, text)
			}
			if err := out.Write(line); err != nil {
				return err
			}
		}
	}
	return nil
}
