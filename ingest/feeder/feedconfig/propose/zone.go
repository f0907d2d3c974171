package propose

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
)

// markets lists the codes and names of exchanges, and the suffixes of their tickers, in lower case
// and without signs. It leaves out what several markets use, such as TSE and BSE.
var markets = []struct{ zone, exchanges, suffixes string }{
	{"America/New_York", "xnys xnas xngs xnms xncm xase arcx bats iexg nyse nasdaq nasdaqgs nasdaqgm nasdaqcm amex nyseamerican nysemkt " +
		"nysearca arca nyq nms otc otcqx otcqb newyork newyorkstockexchange us", "us n o oq"},
	{"America/Toronto", "xtse xtsx tsx tsxv toronto torontostockexchange", "to v"},
	{"America/Sao_Paulo", "bvmf b3 bovespa", "sa"},
	{"America/Mexico_City", "xmex bmv", "mx"},
	{"Europe/London", "xlon lse london londonstockexchange", "l"},
	{"Europe/Berlin", "xetr xfra xetra fwb frankfurt", "de f"},
	{"Europe/Paris", "xpar euronextparis paris", "pa"},
	{"Europe/Amsterdam", "xams euronextamsterdam amsterdam", "as"},
	{"Europe/Zurich", "xswx xvtx six swx zurich", "sw"},
	{"Europe/Rome", "xmil mtaa borsaitaliana milan", "mi"},
	{"Europe/Madrid", "xmad bme madrid", "mc"},
	{"Europe/Stockholm", "xsto stockholm", "st"},
	{"Europe/Oslo", "xosl oslo", "ol"},
	{"Europe/Istanbul", "xist bist", "is"},
	{"Africa/Johannesburg", "xjse jse", "jo"},
	{"Asia/Riyadh", "xsau tadawul", "sr"},
	{"Asia/Kolkata", "xnse xbom nse", "ns bo"},
	{"Asia/Bangkok", "xbkk", "bk"},
	{"Asia/Jakarta", "xidx", "jk"},
	{"Asia/Singapore", "xses sgx singapore", "si"},
	{"Asia/Shanghai", "xshg xshe bjse sse szse shse sh sz bj shanghai shenzhen 上交所 深交所 北交所 上海证券交易所 深圳证券交易所 北京证券交易所",
		"sh sz bj ss xshg xshe"},
	{"Asia/Hong_Kong", "xhkg hkex sehk hk hongkong 港交所", "hk"},
	{"Asia/Taipei", "xtai twse tpex", "tw two"},
	{"Asia/Seoul", "xkrx xkos krx kospi kosdaq", "ks kq"},
	{"Asia/Tokyo", "xtks xjpx jpx tyo tokyo tokyostockexchange", "t"},
	{"Australia/Sydney", "xasx asx sydney", "ax"},
	{"Pacific/Auckland", "xnze nzx", "nz"},
}

// zoneOfName returns a text if it is the name of a zone, and otherwise "".
func zoneOfName(name string) string {
	if _, err := marketzone.Load(name); err != nil {
		return ""
	}
	return name
}

// zoneOfExchange returns the zone of an exchange, or "" if it is unknown.
func zoneOfExchange(name string) string {
	for _, m := range markets {
		if slices.Contains(strings.Fields(m.exchanges), colkind.Plain(name)) {
			return m.zone
		}
	}
	return ""
}

// exchangePrefix matches the exchange in keys such as XNYS:ALD, sh.600901 and sz000902.
var exchangePrefix = regexp.MustCompile(`^(\pL+):|^(\pL\pL)\.?\d{5,6}$`)

// zoneOfKey returns the zone that the prefix or the suffix of a key shows, or "".
func zoneOfKey(key string) string {
	if prefix := exchangePrefix.FindStringSubmatch(key); prefix != nil {
		return zoneOfExchange(prefix[1] + prefix[2])
	}
	dot := strings.LastIndexByte(key, '.')
	for _, m := range markets {
		if dot > 0 && slices.Contains(strings.Fields(m.suffixes), strings.ToLower(key[dot+1:])) {
			return m.zone
		}
	}
	return ""
}

// market is what a schema shows of the zones in which its subjects trade.
type market struct {
	zones   []string // They are sorted, and distinct.
	covered bool     // Every subject that was read has one of the zones.
	sampled bool     // A bound has kept some subjects from being read.
	needed  bool     // Quotes or bars cannot be fed without a zone.

	column query.Expr        // It shows the zones.
	zoneOf map[string]string // It has the zone of each text of the column.
}

// zone returns the zone that all subjects share, or "".
func (m market) zone() string {
	if m.covered && len(m.zones) == 1 {
		return m.zones[0]
	}
	return ""
}

// findMarket examines the feed of subjects, or else all feeds whose rows name their subjects.
func (p *proposal) findMarket() market {
	var sections []*section
	for _, s := range p.sections {
		if p.family.table == s.table() {
			return s.market()
		} else if p.family.table == nil && s.enabled() {
			sections = append(sections, s)
		}
	}
	all := market{covered: true}
	for _, s := range sections {
		one := s.market()
		all = market{zones: slices.Concat(all.zones, one.zones), covered: all.covered && one.covered, sampled: all.sampled || one.sampled}
	}
	all.zones = slices.Compact(slices.Sorted(slices.Values(all.zones)))
	return all
}

// market returns the first evidence that covers all subjects of a section, or else the first that
// covers some. A zone outranks an exchange, and that outranks the keys. The zone of an issuer does
// not count, since its shares may trade elsewhere.
func (s *section) market() (partial market) {
	type evidence struct {
		column query.Expr
		zoneOf func(string) string
	}
	var zones, exchanges []evidence
	for _, source := range slices.Backward(s.q.Sources()) { // An exchange's zone outranks the subject's own.
		isVenue := colkind.Words("venue").Ends(noun(source.Table))
		for _, c := range source.Table.Columns {
			switch {
			case !isText(c):
			case colkind.Words("zone").In(c.Name) && (isVenue || source == s.q.Base):
				zones = append(zones, evidence{source.Column(c), zoneOfName})
			case colkind.Words("venue").In(c.Name) || isVenue && (c == codeOf(source.Table) || c == nameOf(source.Table)):
				exchanges = append(exchanges, evidence{source.Column(c), zoneOfExchange})
			}
		}
	}
	all := slices.Concat(zones, exchanges)
	subject, _, _ := strings.Cut(s.get("subject"), "[")
	for _, o := range s.q.Outputs {
		if o.Name == subject && o.Class == schema.Text {
			all = append(all, evidence{o.Expr, zoneOfKey})
		}
	}
	for _, e := range all {
		m := s.marketOf(e.column, e.zoneOf)
		if m.covered {
			return m
		} else if partial.zones == nil {
			partial = m
		}
	}
	return partial
}

func (s *section) marketOf(column query.Expr, zoneOf func(string) string) market {
	values, zones, byText := s.probes.Values(s.q, column), map[string]bool{}, map[string]string{}
	for _, text := range values.Texts {
		zones[zoneOf(text)], byText[text] = true, zoneOf(text)
	}
	covered := len(zones) > 0 && !zones[""] && !values.Blank && !s.probes.Nulls(s.q, column).Found
	delete(zones, "")
	return market{zones: slices.Sorted(maps.Keys(zones)), covered: covered, sampled: !values.Complete, column: column, zoneOf: byText}
}

// maxExchanges bounds the exchanges whose zones a query lists.
const maxExchanges = 30

// addZoneTag derives the zone of each subject from its exchange, if they trade in several zones. A
// subject of a later exchange has no zone, so the feed reports its quotes as skipped.
func (d *describer) addZoneTag() {
	m := d.market()
	if !m.covered || len(m.zones) < 2 || len(m.zoneOf) > maxExchanges || m.column.Source == nil {
		return
	}
	var cases []query.Expr
	for _, text := range slices.Sorted(maps.Keys(m.zoneOf)) {
		if !isPlainLabel(text) {
			return
		}
		cases = append(cases, query.Expr{SQL: fmt.Sprintf("WHEN '%s' THEN '%s'", text, m.zoneOf[text])})
	}
	d.tag(query.Format("CASE trim(%s) %s END", d.q.Text(m.column), query.List(cases, "\n  ")), "timezone", d.q.Base)
	d.family.zoneTag = d.tags[len(d.tags)-1].Name
}

// lines returns the key market-zone for the section of the source, or the question about it.
// Quotes need the answer, as do days at a foreign midnight. Other feeds work with UTC days.
func (m market) lines() []string {
	if zone := m.zone(); zone != "" && m.sampled {
		return []string{feedconfig.Line("market-zone", zone, checkMark+"the subjects of the first rows trade in this zone")}
	} else if zone != "" {
		return []string{feedconfig.Line("market-zone", zone, "all subjects trade in this zone, so its midnight starts a day and its splits")}
	}
	finding := "The schema does not show where the subjects trade."
	if len(m.zones) == 1 {
		finding = fmt.Sprintf("Some subjects trade in %s, and the schema does not show where the others do.", m.zones[0])
	} else if len(m.zones) > 1 {
		finding = fmt.Sprintf("The subjects trade in %s, but a table has one zone. Choose that of the main market.", strings.Join(m.zones, ", "))
	}
	if m.needed {
		return []string{comment(questionMark + "in which zone does a trading day begin? Answer with a name such as America/New_York."),
			comment(finding), feedconfig.Line("market-zone", feedconfig.Undecided, "")}
	}
	return []string{
		comment(checkMark + "which market-zone should the tables have? Choose it before the first run. Without one, a day and its splits start at midnight UTC."),
		comment(finding),
		comment(setting{key: "market-zone", value: cmp.Or(append(slices.Clip(m.zones), "America/New_York")...)}.String()),
	}
}
