package demo

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// screened is what the demonstration screens for.
const screened = "yoy(sq(operating_revenue)) > 20% and sq(parent_holder_net_profit) / sq(operating_revenue) > 20%"

// screenDates are those at which the screen is asked, as it was known then; "" = now.
var screenDates = []string{"2016-06-30", "2016-09-30", "2016-12-31", ""}

// showScreen asks one screen at past dates and now, and prints which companies entered and left.
func (d *demo) showScreen(ctx context.Context) error {
	fmt.Fprintf(d.Out, "\nCompanies that matched a condition at each date, as known then, largest first:\n  %s\n\n", screened)
	c, err := d.openNodes(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	t := table.New("date", "companies", "entered", "left")
	var before []protocol.ScreenRow
	for _, date := range screenDates {
		q := protocol.Screen{Topic: "us_listed", Where: screened, Sort: []protocol.ScreenKey{{Of: "sq(operating_revenue)"}}, Limit: protocol.All}
		if date != "" {
			end, err := times.Upper(date)
			if err != nil {
				return err
			}
			q.At = protocol.At(end)
		} else {
			date = "now"
		}
		var r protocol.ScreenResult
		if err := c.Screen(ctx, &q, &r); err != nil {
			return fmt.Errorf("screen of %s: %w", date, err)
		}
		t.Row(date, strconv.Itoa(r.Total), listed(without(r.Rows, before)), listed(without(before, r.Rows)))
		before = r.Rows
	}
	return t.Write(d.Out)
}

// without returns the rows whose subjects are not among others.
func without(rows, others []protocol.ScreenRow) (left []protocol.ScreenRow) {
	there := map[string]bool{}
	for i := range others {
		there[others[i].Subject] = true
	}
	for i := range rows {
		if !there[rows[i].Subject] {
			left = append(left, rows[i])
		}
	}
	return left
}

// listed names the first of some companies, and how many others there are.
func listed(rows []protocol.ScreenRow) string {
	const shown = 3
	var names []string
	for i := range rows[:min(shown, len(rows))] {
		names = append(names, strings.TrimPrefix(rows[i].Subject, "us:"))
	}
	text := strings.Join(names, " ")
	if more := len(rows) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
