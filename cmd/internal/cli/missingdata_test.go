package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/misleading"
)

func TestScreensOfTheRealisticMarketRaiseNoFalseNotice(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "market")
	if status, _, err := run(t, nil, "generate", "-realistic", dir, "-subjects", "40", "-days", "500", "-to", "2025-06"); status != 0 {
		t.Fatal(err)
	}
	target, _ := loadRealistic(t, dir)
	example, err := os.ReadFile("../../../examples/screener/catalog.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, definitions, _ := strings.Cut(string(example), "    formulas:")
	definitions = strings.NewReplacer("financial_statement", "finance", "net_income", "profit").Replace(definitions)
	adapted := filepath.Join(dir, "example.yaml")
	if err := os.WriteFile(adapted, []byte("tables:\n  px:\n    formulas:"+definitions), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, catalog := range []string{"../../../bench/compare/application.yaml", adapted} {
		target.output("", 0, "", "catalog", "apply", catalog)
		for _, screen := range []string{"-saved screener", `-saved screener -params {"max_pe":20}`, `-saved screener -params {"sector":"Technology"}`,
			"-saved watchlist -subjects us:S00001", "rsi<50 -sort macd_signal", "volatility>0", "beta_1y>0", "growth>0 -among cap_usd>0 -sort pct(pe) -topic listed", "split>1"} {
			for _, date := range []string{"", " -at 2025-03-14 -known-at at"} {
				command := "screen -table px " + screen + date
				status, _, said := run(t, nil, append(strings.Fields(command), target.flags...)...)
				if misleading.Check(t, command, said); status != 0 {
					t.Errorf("%s: %s", command, said)
				}
			}
		}
	}
}
