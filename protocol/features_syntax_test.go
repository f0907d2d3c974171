package protocol

import "testing"

func TestOlderClientsGetOnlyFormulasThatTheyCanCompile(t *testing.T) {
	c := &Catalog{Tables: []*Table{
		{Name: "a", Formulas: []Formula{{ID: "indirect", Expression: "2 * b.size"}, {ID: "plain", Expression: "log10(last) + sizes + log"}}},
		{Name: "b", Formulas: []Formula{{ID: "size", Expression: "log (x)"}, {ID: "paid", Expression: "sum(x,last\n1y)"},
			{ID: "quoted", Expression: "if(name = \"last 1y\", `log(x)`, 0)"}}},
		{Name: "c", Number: 4, Formulas: []Formula{{ID: "f0", Expression: "rank(size)"}, {ID: "numbered", Expression: "sum(`4`.f0, 2d)"}}},
		{Name: "d", Formulas: []Formula{{ID: "rate", Expression: `of(tag("currency"), x)`}, {ID: "usd", Expression: "x * rate"}}},
	}}
	for have, want := range map[FeatureSet]string{
		AllFeatures(): "indirect plain size paid quoted f0 numbered rate usd ",
		AllFeatures() &^ FeatureSetOf("computed_keys"): "indirect plain size paid quoted f0 numbered ",
		AllFeatures() &^ FeatureSetOf(FeatureLogLast):  "plain quoted f0 ",
	} {
		m, err := OpTables.Downgrade(c, have)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, table := range m.(*Catalog).Tables {
			for _, f := range table.Formulas {
				got += f.ID + " "
			}
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
