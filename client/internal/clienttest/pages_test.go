package clienttest_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestPagesShowEveryRowOnce(t *testing.T) {
	const subjects = 23
	c := open(t, client.Options{Addresses: []string{realCluster(t, 1, subjects)[0].o.Listen}})
	var keys []string
	for i := range subjects {
		keys = append(keys, fmt.Sprintf("33:%06d", i))
	}
	for name, test := range map[string]struct {
		q     protocol.Query
		pages int
	}{
		"ranking": {&protocol.Snapshot{View: protocol.View{IDs: []string{"x"}}, Subjects: keys,
			Ranking: protocol.Ranking{Field: "x", Order: protocol.Ascending, Limit: 5}}, 5},
		"ranking of one page": {&protocol.Snapshot{View: protocol.View{IDs: []string{"x"}}, Subjects: keys,
			Ranking: protocol.Ranking{Field: "x", Order: protocol.Ascending, Limit: subjects}}, 1},
		"search":  {&protocol.Search{Limit: 10}, 3},
		"reports": {&protocol.Period{View: protocol.View{IDs: []string{"x"}}, Subjects: keys}, 1},
	} {
		pages, row := 0, 0
		for r, err := range c.Pages(background(), test.q) {
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			pages++
			for _, s := range r.Subjects {
				if s.Key != keys[row] {
					t.Fatalf("%s: row %d is %s, want %s", name, row, s.Key, keys[row])
				}
				row++
			}
		}
		if pages != test.pages || row != subjects {
			t.Errorf("%s: %d rows on %d pages, want %d on %d", name, row, pages, subjects, test.pages)
		}
	}
	pages, row := 0, 0
	for l, err := range c.SubjectPages(background(), &protocol.ListSubjects{Limit: 10}) {
		if err != nil {
			t.Fatal(err)
		}
		pages++
		for _, s := range l.Subjects {
			if s.Key != keys[row] {
				t.Fatalf("subject %d is %s", row, s.Key)
			}
			row++
		}
	}
	if pages != 3 || row != subjects {
		t.Errorf("%d subjects on %d pages", row, pages)
	}
}

func TestPagesEndWithAnError(t *testing.T) {
	n := node(t, func(p *peer, q request) { p.refuse(q, protocol.CodeForbidden, "no") })
	c := open(t, n.options())
	times := 0
	for _, err := range c.Pages(background(), ranking()) {
		if times++; !errors.Is(err, protocol.ErrForbidden) {
			t.Errorf("error is %v", err)
		}
	}
	for _, err := range c.SubjectPages(background(), &protocol.ListSubjects{}) {
		if times++; !errors.Is(err, protocol.ErrForbidden) {
			t.Errorf("error is %v", err)
		}
	}
	if times != 2 {
		t.Errorf("%d pages, want one each", times)
	}
}

func TestTimes(t *testing.T) {
	shanghai := time.FixedZone("CST", 8*3600)
	morning := time.Date(2022, 12, 31, 6, 0, 0, 0, shanghai) // the day before in UTC
	if got := string(protocol.AppendDay(nil, client.Day(morning))); got != "2022-12-31" {
		t.Errorf("the day is %s", got)
	}
	if got := client.At(morning); !got.Given || !client.Time(got.Seconds).Equal(morning) {
		t.Errorf("%v became %v", morning, client.Time(got.Seconds))
	}
}
