package lex

import "testing"

func TestExtendedFormulasHaveRanksInsideWindows(t *testing.T) {
	for text, want := range map[string]bool{
		"corr(pct(a), b, 10d)": true, "yoy(1 + (max(a)))": true, "ago(min(a, by = status), 1d)": true, "mean(twice, 5d)": true,
		"mean(px.`place`, 5d, 2)": true, "log(a)": true,
		"pct(mean(a, 5d))": false, "mean(max(a, b), 5d)": false, "sum(pct(a, 1y), 5d)": false, "mean(fin.place, 4q)": false,
		"mean(twice + fin.a within 5d)": false, "place + ago(rank, 1d)": false,
	} {
		found := ExtendedFormulas(map[Formula]string{{"px", "place"}: "rank(a)", {"px", "twice"}: "2 * place", {"px", "x"}: text})
		if found[Formula{"px", "x"}] != want || !want && len(found) > 0 {
			t.Errorf("%s: %v", text, found)
		}
	}
}
