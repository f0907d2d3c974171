package library

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// catalogOf builds tables from lines such as "px day splits: close/per_share revenue/flow".
func catalogOf(t *testing.T, lines ...string) (catalog []*protocol.Table) {
	t.Helper()
	for i, line := range lines {
		head, columns, _ := strings.Cut(line, ":")
		words := strings.Fields(head)
		table := &protocol.Table{Number: uint32(i + 1), Name: words[0]}
		if slices.Contains(words[1:], "day") {
			table.Cadence = protocol.CadenceDay
		}
		if slices.Contains(words[1:], "splits") {
			table.Splits = "px.split"
		}
		for column := range strings.FieldsSeq(columns) {
			id, kind, ok := strings.Cut(column, "/")
			in := protocol.Indicator{ID: id}
			if ok {
				if err := in.SetKind(kind); err != nil {
					t.Fatal(err)
				}
			}
			table.Indicators = append(table.Indicators, in)
		}
		catalog = append(catalog, table)
	}
	return catalog
}

// filled counts the subjects of tables that have all values, and nothing that a probe looks for.
func filled(_, where string) (int, error) {
	if where == usualGap+" is missing" {
		return 0, nil
	}
	if strings.Contains(where, "ln(") || strings.Contains(where, "between") {
		return 0, nil
	}
	return 100, nil
}

var priceGuard = regexp.MustCompile(`if\((\S+) > 0, (\S+), missing\)`)

// withoutPriceGuards shortens each guard against a price of 0 to its column.
func withoutPriceGuards(text string) string {
	return priceGuard.ReplaceAllStringFunc(text, func(guard string) string {
		if m := priceGuard.FindStringSubmatch(guard); m[1] == m[2] {
			return m[1]
		}
		return guard
	})
}

// outcome returns the comment and the definitions of a proposal of all sets, or the error.
func outcome(catalog []*protocol.Table, count Count, o Options) string {
	p, err := Propose(catalog, count, Sets(), o)
	if err != nil {
		return err.Error()
	}
	lines := p.Comment()
	for _, table := range p.Tables {
		for _, f := range table.Formulas {
			lines = append(lines, table.Name+"."+f.ID+" = "+withoutPriceGuards(f.Expression))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func expect(t *testing.T, got string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if text, absent := strings.CutPrefix(want, "!"); strings.Contains(got, text) == absent {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestLayouts(t *testing.T) {
	const bars = "px day: high low close volume"
	for name, c := range map[string]struct {
		tables []string
		o      Options
		want   []string
	}{
		"Wind": {tables: []string{"p day: S_DQ_HIGH S_DQ_LOW S_DQ_CLOSE S_DQ_ADJFACTOR", "v day: TOT_SHR_TODAY", "i: OPER_REV/ytd NET_PROFIT_EXCL_MIN_INT_INC/ytd"},
			want: []string{"mean(S_DQ_CLOSE * S_DQ_ADJFACTOR, 20d, 16)) * price_scale\n", "(last(v.TOT_SHR_TODAY, last 1d) * 10000)", "market_cap / i.earnings_ttm", "!Warnings"}},
		"Sharadar": {tables: []string{"sep day: close closeadj closeunadj", "sf1: revenue/flow epsdil/flow sharesbas pe netinc/flow netinccmn/flow"},
			want: []string{"mean(close, 20d, 16))\n", "/ ttm(sf1.epsdil)", "last(closeadj, 5d)", "sf1.netinccmn (preferred to sf1.netinc)", "!Warnings"}},
		"AKShare": {tables: []string{"bars day: 收盘 最高 最低", "em: OPERATE_INCOME/ytd PARENT_NETPROFIT/ytd"},
			want: []string{"mean(收盘, 20d, 16))\n", "Nothing adjusts bars.收盘", "ttm(OPERATE_INCOME)", "!operating_margin ="}},
		"adjusted by the vendor": {tables: []string{bars}, o: Options{Adjusted: new(true)}, want: []string{"px.atr =", "!Warnings"}},
		"an adjusted close":      {tables: []string{bars + " adj_close"}, want: []string{"mean(adj_close, 20d, 16)) * price_scale", "max(high * (adj_close / close), adj_close)"}},
		"a factor is not applied on top of splits": {tables: []string{"px day splits: close/per_share high low adj_factor"},
			want: []string{"!* adj_factor", "needs px.high adjusted for splits"}},
		"a column has one role": {tables: []string{"f: operating_income/ytd total_operating_cost operating_profit"},
			want: []string{"f.revenue_ttm = ttm(operating_income)", "!operating_margin ="}},
		"shares of a statement": {tables: []string{bars, "balance: total_share"},
			want: []string{"last(close, 5d) * listed_shares\n", "listed_shares = coalesce(balance.total_share, last(", "Nothing adjusts balance.total_share"}},
		"settings that are missing": {tables: []string{"px: close", "f: revenue"},
			want: []string{"nothing can be defined", "catalog set -table px -cadence day", "catalog set -table f revenue=KIND"}},
		"equal tables":    {tables: []string{bars, "b day: high low close volume"}, want: []string{"close may be px.close or b.close; choose with -role close=px.close"}},
		"a chosen table":  {tables: []string{bars, "b day: high low close volume"}, o: Options{Tables: []string{"b"}}, want: []string{"b.atr =", "!px."}},
		"a poorer table":  {tables: []string{"b day: close volume", bars}, want: []string{"px.atr =", "For those in b, add -role close=b.close"}},
		"a stored name":   {tables: []string{bars + " sma_20"}, want: []string{"!px.sma_20 =", "sma_20: table px has an indicator", "mean(close, 20d, 16)) + 2"}},
		"a prefix":        {tables: []string{bars + " sma_20"}, o: Options{Prefix: "ta_"}, want: []string{"px.ta_bollinger_upper = ta_sma_20 +"}},
		"a wrong prefix":  {tables: []string{bars}, o: Options{Prefix: "1-"}, want: []string{"expected letters"}},
		"names in quotes": {tables: []string{"my-px day: Close", "in: year"}, o: Options{Roles: []string{"shares=in.year*1e3"}}, want: []string{"coalesce(`in`.`year` * 1000, "}},
		"a previous close": {tables: []string{bars + " pre_close"},
			want: []string{"return_1y = product(close / pre_close, 1y) - 1", "sma_20 = if(count(abs(ln(pre_close / ", "!looks like a price move"}},
		"a previous close beside a factor": {tables: []string{bars + " pre_close adj_factor"}, want: []string{"!pre_close"}},
		"two tables of dividends":          {tables: []string{bars, "a day: dividend", "b day: dividend"}, want: []string{"px.rsi =", "may be a.dividend or b.dividend"}},
		"past valuations":                  {tables: []string{bars, "f: shares"}, o: Options{Adjusted: new(true)}, want: []string{"wrong at dates before a split"}},
		"closes of unknown basis":          {tables: []string{bars + " adj_close", "f: shares"}, want: []string{"If the vendor has adjusted px.close"}},
		"closes as traded":                 {tables: []string{bars + " adj_close", "f: shares"}, o: Options{Adjusted: new(false)}, want: []string{"!before a split"}},
		"a daily count beside adjusted closes": {tables: []string{"px day splits: close/per_share split", "n day: shares_outstanding"},
			want: []string{"Splits adjust px.close but not n.shares_outstanding"}},
		"no markers": {tables: []string{"px day splits: close/per_share split", "f: shares eps/flow"}, want: []string{"!action", "!share_count_day"}},
		"markers in two tables": {tables: []string{bars, "a day: unadjusted_action", "b day: unadjusted_action"},
			want: []string{"a.unadjusted_action_day =", "b.unadjusted_action_day =",
				"rsi = if(last(max(coalesce(last(a.unadjusted_action_day, last 2y), 0), coalesce(last(b.unadjusted_action_day, last 2y), 0)), 1d) > "}},
		"markers beside a factor": {tables: []string{bars + " adj_factor", "a day: unadjusted_action", "f: shares"},
			want: []string{"rsi = 100 * ", "sma_20 = if(ago(", "last 3y), 1d) > coalesce(f.share_count_day, 0)"}},
		"markers beside a previous close": {tables: []string{bars + " pre_close", "a day: unadjusted_action"},
			want: []string{"return_1y = product(", "missing, if(last(last(a.unadjusted_action_day, last 1y), 1d) > "}},
		"the name of the markers' days is taken": {tables: []string{bars, "a day: unadjusted_action unadjusted_action_day"},
			want: []string{"table a has an indicator of this name", "!px.rsi ="}},
		"no column":       {tables: []string{bars}, o: Options{Roles: []string{"high=none"}}, want: []string{"!px.atr =", "high_52w = max(close, 52w, 1)"}},
		"an unknown role": {tables: []string{bars}, o: Options{Roles: []string{"clsoe=px.close"}}, want: []string{`did you mean "close"`}},
		"an unknown name": {tables: []string{bars}, o: Options{Roles: []string{"close=px.clos"}}, want: []string{`did you mean "px.close"`}},
		"a scaled flow":   {tables: []string{"f: x/flow"}, o: Options{Roles: []string{"revenue=f.x*10"}}, want: []string{"revenue_ttm = ttm(x) * 10\n", "yoy(sq(x) * 10)"}},
		"scaled amounts": {tables: []string{bars, "f: revenue/flow profit/flow eps/flow shares equity"},
			o:    Options{Roles: []string{"amounts=f*1000", "revenue=f.revenue*10"}},
			want: []string{"ttm(revenue) * 10\n", "ttm(profit) * 1000\n", "/ (f.equity * 1000)", "!f.shares * 1000", "!eps) * 1000"}},
		"amounts without a factor": {tables: []string{"f: revenue/flow"}, o: Options{Roles: []string{"amounts=f"}}, want: []string{"expected amounts=TABLE*FACTOR"}},
		"amounts of bars":          {tables: []string{bars}, o: Options{Roles: []string{"amounts=px*10"}}, want: []string{"px has no statements"}},
		"a negative factor":        {tables: []string{"f: revenue/flow"}, o: Options{Roles: []string{"amounts=f*-1"}}, want: []string{"must be a positive number"}},
		"a quoted subject":         {tables: []string{bars}, o: Options{Benchmark: `a"b`}, want: []string{`of("a""b", close)`}},
	} {
		t.Run(name, func(t *testing.T) { expect(t, outcome(catalogOf(t, c.tables...), filled, c.o), c.want...) })
	}
}

func TestAbbreviatedNames(t *testing.T) {
	for role, c := range map[string]struct{ matching, other string }{
		"close":          {"px_close close_px price_close PxClose PX_CLOSE", "px px_prev_close px_adj_close px_close_52w"},
		"high":           {"price_high high_px", "px_high_52w"},
		"volume":         {"px_volume", "qty price_volume px_vol"},
		"revenue":        {"total_rev tot_rev TotalRev", "rev deferred_rev rev_growth"},
		"eps":            {"eps_dil dil_eps", "eps_dil_est"},
		"shares":         {"shs_out shs_outstanding shares_bas", "new_shs wavg_dil_shs"},
		"shares_diluted": {"wavg_dil_shs dil_shs shares_wa_dil wtd_avg_shs_dil", "wavg_shs"},
	} {
		for id := range strings.FieldsSeq(c.matching + " " + c.other) {
			found := findRole(role).matches(catalogOf(t, "t: "+id)[0])
			if want := slices.Contains(strings.Fields(c.matching), id); (len(found) > 0) != want || want && found[0].name.Adjusted {
				t.Errorf("%s as %s: want %v, and not adjusted; got %v", id, role, want, found)
			}
		}
	}
	// A listed name wins, so that no catalog gets a new tie. A total wins in any spelling.
	expect(t, outcome(catalogOf(t, "a day: px_close", "b day: close", "f: total_rev/flow revenue/flow"), filled, Options{}), "b.rsi =", "ttm(total_rev)")
}

func TestTheUsersFormulasStay(t *testing.T) {
	catalog := catalogOf(t, "px day: close")
	catalog[0].Formulas = []protocol.Formula{{ID: "macd", Expression: "close"}, {ID: "sma_20", Title: "mine",
		Expression: "if(ago(report_date, 19d) is missing, missing, mean(if(close > 0, close, missing), 20d, 16))"}}
	catalog[0].Screens = []protocol.SavedScreen{{Name: "movers"}}
	expect(t, outcome(catalog, filled, Options{}), "!px.macd =", "macd: table px has another formula", "movers: table px has another saved screen",
		"macd_histogram = (ema(close, 12d) - ema(close, 26d)) - macd_signal")
	expect(t, outcome(catalog, filled, Options{Replace: true}), "px.macd = ema(", "macd_histogram = macd - macd_signal", "!has another")
	p, err := Propose(catalog, filled, Sets(), Options{})
	if err != nil || p.Tables[0].Formula("sma_20").Title != "mine" {
		t.Errorf("the title of an equal formula is lost: %v", err)
	}
}

func TestTheDataDecides(t *testing.T) {
	catalog := catalogOf(t, "indexes day: close", "px day: close", "f: parent_holder_net_profit/flow profit/flow", "other: revenue/flow")
	count := func(table, where string) (int, error) {
		switch {
		case where == usualGap+" is missing", strings.Contains(where, "parent_holder"), table == "px" && strings.Contains(where, "other."):
			return 0, nil
		case table == "indexes":
			return 3, nil
		}
		return 100, nil
	}
	expect(t, outcome(catalog, count, Options{}), "px.rsi =", "f.earnings_ttm = ttm(profit)", "other.revenue has no value for the subjects of px")
	forbidden := func(string, string) (int, error) { return 0, protocol.ErrForbidden }
	expect(t, outcome(catalog[1:], forbidden, Options{}), "px.rsi =", "by their names alone")
}

func TestDailyBarsArePreferred(t *testing.T) {
	catalog := catalogOf(t, "weekly day: high low close volume", "daily day: high low close volume", "changes day: adj_factor")
	count := func(table, where string) (int, error) {
		if strings.HasPrefix(where, usualGap) && strings.Contains(where, ">") == (table == "daily") {
			return 1, nil
		}
		return filled(table, where)
	}
	expect(t, outcome(catalog, count, Options{}), "daily.close (preferred to weekly.close)", "close * changes.adj_factor, 20d", "!Warnings")
	for _, o := range []Options{{Tables: []string{"weekly"}}, {Roles: []string{"close=weekly.close"}}} {
		expect(t, outcome(catalog, count, o), "weekly.return_1y =", "!weekly.rsi =", "!weekly.return_1d =", "needs daily bars")
	}
}

func TestTheDataIsConsistent(t *testing.T) {
	c := load()
	names := slices.Concat([]string{"benchmark", "index_close", "as_traded", "in_formula", "sole_currency", "same_currency", priceCurrencyTag, reportingCurrencyTag}, slices.Collect(maps.Keys(c.Terms)), slices.Collect(maps.Keys(c.formulas)))
	for _, r := range c.roles {
		names = append(names, r.Role)
	}
	if unique := slices.Compact(slices.Sorted(slices.Values(names))); len(unique) != len(names) {
		t.Errorf("a name has two meanings: %v", names)
	}
	definitions := slices.Collect(maps.Values(c.Terms))
	for _, f := range c.formulas {
		if err := (&protocol.Formula{ID: f.Name, Expression: "1", Format: f.Format}).Check(); err != nil || f.Title == "" || f.Format == "" {
			t.Errorf("%s needs a title and a format: %v", f.Name, err)
		}
		definitions = append(definitions, f.Is, definition{{Is: cmp.Or(f.FirstBar, "1")}})
	}
	for _, one := range c.Checks {
		definitions = append(definitions, templatesOf(t, one))
	}
	for _, a := range slices.Concat(definitions...) {
		for _, name := range append(placeholder.FindAllString(a.Is+a.Note+a.Warning, -1), a.If, a.Unless) {
			qualifier, name := splitQualifier(strings.Trim(name, "{}"))
			if qualifier != "last_action" && name != "" && !slices.Contains(names, name) {
				t.Errorf("%s: %s is not defined", a.Is, name)
			}
		}
		if _, err := syntax.Parse(placeholder.ReplaceAllString(a.Is, "x"), nil); err != nil {
			t.Errorf("%s: %v", a.Is, err)
		}
	}
}

// templatesOf returns the expressions of a check, and tests its other references.
func templatesOf(t *testing.T, c *checkDefinition) definition {
	t.Helper()
	if _, err := Select(c.Sets); err != nil || c.Says == "" || c.Causes == "" || c.Remedy == "" || len(c.Show) < 2 {
		t.Errorf("check %s needs sets, texts and two values: %v", c.Name, err)
	}
	earlier := CheckNames()[:slices.Index(CheckNames(), c.Name)]
	for _, name := range c.ExplainedBy {
		if !slices.Contains(earlier, name) {
			t.Errorf("check %s is explained by %s, which does not precede it", c.Name, name)
		}
	}
	templates := definition{{Is: cmp.Or(c.Where, c.OnADay), If: c.SampleIf}, {Is: cmp.Or(c.OnADay, c.Where)}}
	for _, shown := range c.Show {
		templates = append(templates, alternative{Is: shown.Is})
	}
	return templates
}

func TestAnEarlierDefinitionDoesNotFailTheCommand(t *testing.T) {
	catalog := catalogOf(t, "px day: close")
	earlier := protocol.Formula{ID: "rsi", Expression: "rma(close, 14d)", Title: "RSI (14)"}
	catalog[0].Formulas = []protocol.Formula{earlier}
	sets, err := Select([]string{"rsi"})
	if err != nil {
		t.Fatal(err)
	}
	p, err := Propose(catalog, filled, sets, Options{})
	if err != nil || *p.Tables[0].Formula("rsi") != earlier {
		t.Fatalf("got %+v, %v", p, err)
	}
	expect(t, strings.Join(p.Comment(), "\n"), "-replace replaces it")
}

func TestAFailedProbeFailsTheProposal(t *testing.T) {
	count := func(table, where string) (int, error) {
		if strings.Contains(where, "365.25") {
			return 0, protocol.ErrTooLarge
		}
		return filled(table, where)
	}
	expect(t, outcome(catalogOf(t, "px day: close"), count, Options{}), "test six_day_week in table px", "!px.rsi =")
}

func TestARoundedValueSaysSo(t *testing.T) {
	for v, want := range map[float64]string{890234567: "890234567", 890234567.25: "about 890230000", 1234.56: "1234.56", 2.0 / 3: "about 0.66667"} {
		if got := describeNumber(v); got != want {
			t.Errorf("%v is printed as %s, want %s", v, got, want)
		}
	}
}

func TestHintsNameSets(t *testing.T) {
	for function, set := range syntax.LibrarySets {
		_, err := syntax.Parse(strings.ToUpper(function)+"(close, 14)", nil)
		if _, unknown := Select([]string{set}); unknown != nil || err == nil || !strings.Contains(err.Error(), "kamaitachi catalog library "+set) {
			t.Errorf("%s: %v; %v", function, err, unknown)
		}
	}
	if _, err := Select([]string{"pe"}); err == nil || !strings.Contains(err.Error(), "of the set valuation") {
		t.Errorf("a formula as a set: %v", err)
	}
}
