package colkind

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

func TestClassify(t *testing.T) {
	for sample, want := range map[string]Kind{
		"close,,N/A": Empty, "close,1.5,n.m.": Number, "margin,5%": Number, "sector,wood,1": Text, "notes,nil": Text,
		"x,20240131": Date, "x,20240132": Number, "x,31/01/2024": Date, "x,2023,2024": Year,
		"date,1700000000": Date, "revenue,1700000000": Number, "sales_to_date,1700000000": Number, "date,202401": Date,
		"OrgId,20240131": Code, "x,000001": Code, "paid,12": Number, "index,0,1": Label, "index,100,101": Number,
	} {
		fields := strings.Split(sample, ",")
		c := Column{Header: fields[0]}
		for _, text := range fields[1:] {
			c.Add(text, cells.Text)
		}
		if c.Classify(); c.Kind != want {
			t.Errorf("%s: kind %d, want %d", sample, c.Kind, want)
		}
	}
}

func TestATypedTimeIsADate(t *testing.T) {
	c := Column{Header: "code"}
	c.Add("2024-01-31T10:00:00Z", cells.Instant)
	if c.Classify(); c.Kind != Date || c.Texts != nil {
		t.Errorf("got %+v", c)
	}
}

func TestTypedDatesBesideAWordAreDates(t *testing.T) {
	c := Column{Header: "maturity"}
	for range 20 {
		c.Add("2030-01-31", cells.Local)
	}
	c.Add("perpetual", cells.Text)
	c.Classify()
	if c.Kind != Date {
		t.Errorf("the kind is %d", c.Kind)
	}
}
