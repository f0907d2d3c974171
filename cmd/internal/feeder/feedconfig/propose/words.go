package propose

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/cmd/internal/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/detect"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Names only suggest the use of a table or column. Keys and probes then confirm or reject it.

var (
	wordStart = regexp.MustCompile(`(\p{Ll}|\pN)(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll})`)
	notInWord = regexp.MustCompile(`[^\pL\pN]+`)
)

// split returns the words of a name in snake_case or CamelCase, in lower case.
func split(name string) []string {
	return strings.Fields(strings.ToLower(notInWord.ReplaceAllString(wordStart.ReplaceAllString(name, "$1$3 $2$4"), " ")))
}

// fold returns a name without letter case and word breaks.
func fold(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

func singular(word string) string {
	for _, ending := range [][2]string{{"ies", "y"}, {"indices", "index"}, {"xes", "x"}, {"sses", "ss"}, {"ss", "ss"}, {"us", "us"}, {"s", ""}} {
		if start, found := strings.CutSuffix(word, ending[0]); found {
			return start + ending[1]
		}
	}
	return word
}

// words is a set of singular words.
type words []string

func wordsOf(text string) words { return strings.Fields(text) }

func (w words) has(word string) bool {
	return slices.Contains(w, word) || slices.Contains(w, singular(word))
}

// in reports whether a name has one of the words.
func (w words) in(name string) bool { return slices.ContainsFunc(split(name), w.has) }

// ends reports whether a name ends with one of the words.
func (w words) ends(name string) bool {
	all := split(name)
	return len(all) > 0 && w.has(all[len(all)-1])
}

// noun returns what a row of a table is: security for DimSecurities.
func noun(t *schema.Table) string {
	return singular(strings.Join(slices.DeleteFunc(split(t.Bare), tableAffixes.has), "_"))
}

// stem returns what a column refers to: sector for SectorID.
func stem(name string) string {
	all := split(name)
	if len(all) > 1 && (idWords.ends(name) || codeWords.ends(name)) {
		all = all[:len(all)-1]
	}
	return strings.Join(all, "_")
}

// linkName returns what a link refers to.
func linkName(l *schema.Link) string {
	if name := stem(l.Columns[0].Name); len(l.Columns) == 1 && name != "" && !idWords.has(name) {
		return name
	}
	return noun(l.To)
}

var (
	tableAffixes = wordsOf("dim fact fct tbl ref master lookup lkp")
	idWords      = wordsOf("id key sk fk pk uuid guid ref no")
	codeWords    = wordsOf("code cd mic")

	entityWords = wordsOf("issuer company security instrument listing stock equity share fund etf bond asset entity firm organization " +
		"organisation org corporation symbol ticker")
	venueWords    = wordsOf("exchange venue mic market exch bourse mkt")
	currencyWords = wordsOf("currency ccy curr")
	lookupWords   = slices.Concat(venueWords, currencyWords, wordsOf("sector subsector industry subindustry country region type kind class "+
		"category classification group status source vendor provider segment board rating gics sic naics tier timezone"))
	calendarWords = wordsOf("date day calendar time period quarter month")
	topicWords    = wordsOf("topic index idx tag theme basket list universe benchmark group label category concept sector industry")
	eventWords    = wordsOf("action dividend split distribution payout")
	kindWords     = wordsOf("kind type action event")

	deletedWords = wordsOf("deleted isdeleted deletedat delete deletion del discarded trashed voided")
	// These words may mean a delisting as well as a soft delete.
	retiredWords   = wordsOf("active inactive archived removed disabled enabled hidden cancelled canceled void retracted withdrawn")
	withdrawnWords = wordsOf("removed cancelled canceled void retracted withdrawn")
	auditWords     = wordsOf("created createdat create creation inserted updated updatedat update modified changed loaded load imported " +
		"ingested synced fetched etl")
	declaredWords = wordsOf("filed filing published publish publication announced announcement released release disclosed accepted declared " +
		"declaration available known reported")
	startWords    = wordsOf("from start begin since added joined entered entry in inclusion included effective")
	endWords      = wordsOf("to end until till thru through removed left dropped exit exited out exclusion excluded expiry expired")
	revisionWords = wordsOf("revision version rev ver restatement amendment")
	zoneWords     = wordsOf("timezone zone tz tzname iana")
)

func roleOf(text string) detect.Role { return strings.Fields(text) }

// Whole names of columns, the most telling first.
var (
	tickerRole = roleOf("subject tscode secucode ticker symbol tickersymbol tradingsymbol stocksymbol localsymbol tickercode sym ric " +
		"subjectkey 股票代码 证券代码 stkcd stockcode")
	subjectRole = slices.Concat(tickerRole, slices.DeleteFunc(slices.Clone(detect.Subject), func(name string) bool { return name == "id" }))
	nameRole    = roleOf("name displayname companyname legalname securityname issuername shortname longname fullname title label 名称 证券简称")
	codeRole    = roleOf("mic code isocode iso miccode symbol ticker abbreviation abbr acronym shortcode mnemonic slug tag key")
	closeRole   = roleOf("close closeprice closingprice closepx pxclose priceclose pxlast 收盘价 last lastprice price px nav settle adjclose c")
	lastRole    = roleOf("last lastprice lastpx pxlast lasttrade lasttradeprice latestprice currentprice tradeprice price px ltp close")
	dateRole    = slices.Concat(roleOf("exdate exdividenddate exday"), detect.Date,
		roleOf("periodending fiscalperiodend quarterend tradingday tradingdate pricedate sessiondate asof asofdate datekey"))
	typeRole = roleOf("reporttype form formtype periodtype fiscalperiod period periodkind periodcode periodlabel fiscalquarter timeframe " +
		"frequency freq fp")
	periodRole    = slices.Concat(roleOf("fiscalyear year fy calendaryear fiscalperiod period month fiscalmonth"), quarterRole)
	indicatorRole = slices.Concat(detect.Indicator, roleOf("lineitem itemcode itemname metriccode metricname field fieldname tag account key"))
	yearEndRole   = roleOf("fiscalyearend fiscalyearendmonth fyemonth fyendmonth")
	listedRole    = roleOf("listingdate listedon listedat listeddate listdate listed listedsince ipodate firsttradedate")
	delistedRole  = roleOf("delistingdate delistedon delistedat delisteddate delistdate delisted")
)

func isText(c *schema.Column) bool { return c.Class == schema.Text }

func isNumber(c *schema.Column) bool { return c.Class.IsNumber() }

// isDate reports whether a column has times that say more than when its row was edited.
func isDate(c *schema.Column) bool {
	return c.Class.IsTime() && !auditWords.in(c.Name) && !deletedWords.in(c.Name)
}

// best returns the fitting column with the most telling name, or nil. A name may begin with the
// table's noun, as sector_name does.
func best(t *schema.Table, role detect.Role, fits func(*schema.Column) bool) (found *schema.Column) {
	least, own := len(role), words(split(noun(t)))
	for _, c := range t.Columns {
		rank := role.Rank(c.Name)
		if rank < 0 {
			rank = role.Rank(strings.Join(slices.DeleteFunc(split(c.Name), own.has), ""))
		}
		if rank >= 0 && rank < least && fits(c) {
			found, least = c, rank
		}
	}
	return found
}

// priceWords may accompany last or close in the name of a price.
var priceWords = wordsOf("price px prc trade traded sale raw unadjusted unadj official local amt amount value val p")

// priceOf returns the column with a role, or else the price with one of some words; nil = none.
func priceOf(t *schema.Table, role detect.Role, kind words) *schema.Column {
	byWords := t.Find(func(c *schema.Column) bool {
		rest := slices.DeleteFunc(split(c.Name), priceWords.has)
		return isNumber(c) && len(rest) == 1 && kind.has(rest[0])
	})
	if c := best(t, role, isNumber); c != nil && (byWords == nil || kind.in(c.Name) && !strings.Contains(fold(c.Name), "adj")) {
		return c
	}
	return byWords
}

func closeOf(t *schema.Table) *schema.Column {
	return priceOf(t, closeRole, wordsOf("close closing cls"))
}

func lastOf(t *schema.Table) *schema.Column { return priceOf(t, lastRole, wordsOf("last latest")) }

// otherNameWords say that a name is not that of its row.
var otherNameWords = slices.Concat(lookupWords, zoneWords, relatedWords, wordsOf("ceo contact first last user former previous old city file parent"))

// nameOf returns the column with the names of a table's rows, or nil.
func nameOf(t *schema.Table) *schema.Column {
	return cmp.Or(best(t, nameRole, isText), t.Find(func(c *schema.Column) bool {
		return isText(c) && (strings.HasSuffix(fold(c.Name), "name") || wordsOf("name nm").in(c.Name)) && !otherNameWords.in(c.Name)
	}))
}

func canBeKey(c *schema.Column) bool { return isText(c) || c.Class == schema.Integer }

// tickerOf returns the column with a table's tickers, or nil.
func tickerOf(t *schema.Table) *schema.Column {
	if lookupWords.ends(noun(t)) { // the symbol of a currency is $
		return nil
	}
	venue := venueOf(t)
	return cmp.Or(best(t, tickerRole, canBeKey), t.Find(func(c *schema.Column) bool {
		named := wordsOf("ticker symbol code mnemonic").ends(c.Name) && !lookupWords.ends(stem(c.Name)) || wordsOf("ticker symbol").ends(c.Name)
		return isText(c) && !c.Foreign && named && c != venue && t.InKey(c, venue)
	}))
}

// venueOf returns the column that names the exchange of a row, or nil.
func venueOf(t *schema.Table) *schema.Column {
	return t.Find(func(c *schema.Column) bool { return (isText(c) || c.Foreign) && venueWords.ends(stem(c.Name)) })
}

func isRevision(c *schema.Column) bool {
	return c.Class == schema.Integer && revisionWords.ends(stem(c.Name))
}

// isSpan reports whether a column says how long the period of a report is.
func isSpan(c *schema.Column) bool {
	return isNumber(c) && (wordsOf("months periodmonths durationmonths spanmonths").has(fold(c.Name)) || isAnnual(c))
}

func isAnnual(c *schema.Column) bool {
	return fold(c.Name) == "isannual" || fold(c.Name) == "annual" && c.Class == schema.Boolean
}

// valuesOf returns the columns with numbers that measure something.
func valuesOf(t *schema.Table) []*schema.Column {
	return slices.DeleteFunc(slices.Clone(t.Columns), func(c *schema.Column) bool {
		counts := c.Class == schema.Integer && (idWords.ends(c.Name) || auditWords.in(c.Name) || dateRole.Rank(c.Name) >= 0)
		return !isNumber(c) || c.Foreign || t.InKey(c) || counts || isRevision(c) || isMarker(c) || detect.Subject.Rank(c.Name) >= 0 ||
			periodRole.Rank(c.Name) >= 0 || isReserved(c.Name) || yearEndRole.Rank(c.Name) >= 0 || isSpan(c)
	})
}

// isReserved reports whether the importer gives a column of this name a meaning of its own.
func isReserved(name string) bool {
	return errors.Is(protocol.CheckIndicator(strings.Join(split(name), "_")), protocol.ErrReservedName)
}

// isCalendar reports whether the rows of a table are days or periods, as in a star schema.
func isCalendar(t *schema.Table) bool {
	return calendarWords.ends(noun(t)) && t.Find(isDate) != nil && len(t.Links) == 0 && tickerOf(t) == nil &&
		closeOf(t) == nil
}

// isDated reports whether a table has numbers and dates.
func isDated(t *schema.Table) bool {
	return len(valuesOf(t)) > 0 && (t.Find(isDate) != nil || best(t, dateRole, canBeKey) != nil ||
		slices.ContainsFunc(t.Links, func(l *schema.Link) bool { return isCalendar(l.To) }))
}
