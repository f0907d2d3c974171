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
	check := func(screens ...string) {
		for _, screen := range append(screens, "-saved screener", "rsi<50 -sort macd_signal", "volatility>0", "beta_1y>0",
			"growth>0 -among cap_usd>0 -sort pct(pe) -topic listed", "split>1") {
			for _, date := range []string{"", " -at 2025-03-14 -known-at at"} {
				command := "screen -table px " + screen + date
				status, _, said := run(t, nil, append(strings.Fields(command), target.flags...)...)
				if misleading.Check(t, command, said); status != 0 {
					t.Errorf("%s: %s", command, said)
				}
			}
		}
	}
	target.output("", 0, "", "catalog", "apply", "../../../bench/compare/application.yaml")
	check(`-saved screener -params {"max_pe":20}`, `-saved screener -params {"sector":"Technology"}`, "-saved watchlist -subjects us:S00001")

	example, err := os.ReadFile("../../../examples/screener/catalog.yaml")
	if err != nil {
		t.Fatal(err)
	}
	// The example's database has other names than the generator's files, and further attributes.
	adapted := strings.NewReplacer("financial_statement", "finance", "net_income", "profit", "daily_bar", "px", "fx_rate", "fx",
		"stock_split.ratio", "px.split", `status = "listed"`, `topic has "listed"`, `status != "delisted"`, `topic has "listed"`).Replace(string(example))
	target.output("subject,tag.next_earnings\nus:S00001,2025-07-24\n", 0, "", "import", "-members", "-")
	target.output(adapted, 0, "", "catalog", "apply", "-")
	check("-saved movers", "-saved stock -subjects us:S00001", "pe<20")
}
