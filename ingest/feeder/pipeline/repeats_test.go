package pipeline

import "testing"

func TestWhichOrderDecidesBetweenRepeatedRows(t *testing.T) {
	for query, want := range map[string]bool{
		"SELECT * FROM t":                                    false,
		"SELECT * FROM t ORDER BY revision":                  true,
		"SELECT * FROM t order\nby day, coalesce(a, b) DESC": true,
		`SELECT * FROM t ORDER BY t."code", DAY DESC`:        false,
		"SELECT * FROM t ORDER BY random()":                  false,
		"SELECT rank() OVER (ORDER BY v) FROM t":             false,
	} {
		if ordersBeyond(query, []string{"code", "day"}) != want {
			t.Errorf("%s: want %t", query, want)
		}
	}
}
