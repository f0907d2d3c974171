package feeder

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/source/memory"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The names of the source's tables, and of their feeds.
const (
	listings = "listing"
	bars     = "bars"
	ratios   = "ratios"
	latest   = "latest" // the quotes that complete bars
)

const (
	listingIDs   = 7
	permanentIDs = 4 // are always listed, so that most subjects stay visible
	tradingDays  = 6
	badValue     = "oops"
)

var (
	idColumn      = sqldb.Column{Name: "listing_id", Kind: sqldb.Decimal}
	valueColumn   = sqldb.Column{Name: "value", Kind: sqldb.Decimal}
	reportColumns = []sqldb.Column{idColumn, {Name: "day", Kind: sqldb.Local}, valueColumn, {Name: "version", Kind: sqldb.Decimal}}
	marketColumns = map[string][]sqldb.Column{
		listings: {{Name: "id", Kind: sqldb.Decimal}, {Name: "ticker"}, {Name: "name"}},
		bars:     reportColumns,
		ratios:   reportColumns,
		latest:   {idColumn, {Name: "quoted_at", Kind: sqldb.Instant}, valueColumn},
	}
)

// rowKey is the primary key of a row. Listings and quotes have no day.
type rowKey struct{ id, day string }

// market is the application that changes the source. It also says what the cluster must store.
type market struct {
	random     *rand.Rand
	db         *memory.Database
	rows       map[string]map[rowKey][]string
	serial     int                 // makes every value and watermark new
	pastQuotes map[rowKey][]string // the values of all quotes so far
}

func newMarket(random *rand.Rand) *market {
	m := &market{random: random, db: memory.New(), pastQuotes: map[rowKey][]string{},
		rows: map[string]map[rowKey][]string{listings: {}, bars: {}, ratios: {}, latest: {}}}
	for id := range permanentIDs {
		m.list(strconv.Itoa(id + 1))
		m.quote()
		for range 3 {
			m.put(bars, m.anyKey(), m.next())
			m.put(ratios, m.anyKey(), m.next())
		}
	}
	m.commit()
	return m
}

func (m *market) commit() {
	for name, rows := range m.rows {
		m.db.Set(name, marketColumns[name], slices.SortedFunc(maps.Values(rows), slices.Compare))
	}
}

func (m *market) next() string {
	m.serial++
	return strconv.Itoa(m.serial)
}

// anyKey draws an ID, which may not be listed, and a day before simulated time begins.
func (m *market) anyKey() rowKey {
	return rowKey{strconv.Itoa(1 + m.random.IntN(listingIDs)), fmt.Sprint("1999-12-", 20+m.random.IntN(tradingDays))}
}

// list adds or renames a listing. The listing that has had the ticker swaps with it.
func (m *market) list(id string) string {
	rows, ticker, vacated := m.rows[listings], string(rune('A'+m.random.IntN(listingIDs))), "T"+m.next()
	if old := rows[rowKey{id: id}]; old != nil {
		vacated = old[1]
	}
	for key, row := range rows {
		if row[1] == ticker {
			rows[key] = []string{key.id, vacated, row[2]}
		}
	}
	rows[rowKey{id: id}] = []string{id, ticker, "Company " + m.next()}
	return "list " + id + " as " + ticker
}

func (m *market) delist() string {
	id := strconv.Itoa(listingIDs - m.random.IntN(listingIDs-permanentIDs))
	delete(m.rows[listings], rowKey{id: id})
	return "delist " + id
}

func (m *market) put(table string, key rowKey, value string) string {
	m.rows[table][key] = []string{key.id, key.day, value, m.next()}
	return fmt.Sprint("put ", m.rows[table][key])
}

// remove deletes all rows of a listing, or those from a day on.
func (m *market) remove(table string) string {
	from := m.anyKey()
	if m.random.IntN(2) == 0 {
		from.day = ""
	}
	maps.DeleteFunc(m.rows[table], func(key rowKey, _ []string) bool { return key.id == from.id && key.day >= from.day })
	return fmt.Sprint("delete ", from, " from ", table)
}

func (m *market) correctBadRows(table string) string {
	for _, row := range slices.SortedFunc(maps.Values(m.rows[table]), slices.Compare) {
		if row[2] == badValue {
			m.put(table, rowKey{row[0], row[1]}, m.next())
		}
	}
	return "correct the bad rows"
}

func (m *market) quote() string {
	key, value := m.anyKey(), m.next()
	m.rows[latest][rowKey{id: key.id}] = []string{key.id, key.day + " 18:00:00+00", value}
	m.pastQuotes[key] = append(m.pastQuotes[key], "quote "+value)
	return fmt.Sprint("quote ", key, " at ", value)
}

// want returns the content of a feed's destination. stored decides only which earlier quotes are
// part of it: the source may have overwritten a quote before any poll.
func (m *market) want(feed string, stored map[rowKey]string) map[rowKey]string {
	want, lastBar := map[rowKey]string{}, map[string]string{}
	for key, row := range m.rows[feed] {
		if row[2] == "" {
			continue
		}
		want[key], lastBar[key.id] = row[2], max(lastBar[key.id], key.day)
		if feed == listings {
			want[key] = row[1] + ", " + row[2]
		}
	}
	if feed != bars {
		return want
	}
	for key, value := range stored {
		if key.day > lastBar[key.id] && slices.Contains(m.pastQuotes[key], value) {
			want[key] = value
		}
	}
	for key, row := range m.rows[latest] {
		if day := row[1][:len(time.DateOnly)]; day > lastBar[key.id] {
			want[rowKey{key.id, day}] = "quote " + row[2]
		}
		if day := row[1][:len(time.DateOnly)]; day >= lastBar[key.id] {
			maps.DeleteFunc(want, func(later rowKey, _ string) bool { return later.id == key.id && later.day > day })
		}
	}
	return want
}

// idOf returns the source's ID of a subject, and whether the subject is hidden.
func idOf(s *protocol.Subject) (id string, hidden bool) {
	id = strings.TrimPrefix(s.Key, listings+"~")
	for _, tag := range s.Tags {
		hidden = hidden || tag.Kind == tagkind.Hidden
		if tag.Kind == listings+"_id" {
			id = tag.Text
		}
	}
	return id, hidden
}

// stored returns the content of a feed's destination. It appends the texts of one key, so that two
// subjects with one ID are a difference.
func (e *engineCluster) stored(feed string) map[rowKey]string {
	var list protocol.SubjectList
	must(e.t, e.Subjects(&protocol.ListSubjects{Limit: 1000}, &list))
	content, ids := map[rowKey]string{}, map[string]string{}
	for _, s := range list.Subjects {
		id, hidden := idOf(s)
		ids[s.Key] = id
		if feed == listings && !hidden {
			content[rowKey{id: id}] += s.Key + ", " + s.Name
		}
	}
	if feed == listings {
		return content
	}
	q := protocol.Period{View: protocol.View{Table: feed, IDs: []string{"value"}, With: protocol.WithReports | protocol.WithSuperseded},
		Subjects: slices.Sorted(maps.Keys(ids)), Range: protocol.Range{From: protocol.At(protocol.MinTime), To: protocol.At(protocol.MaxTime)}}
	if feed == bars {
		q.IDs = append(q.IDs, "quoted_at")
	}
	var r protocol.Result
	must(e.t, e.Query(&q, &r))
	for i, head := range r.Heads {
		key := rowKey{ids[r.Subjects[i].Key], time.Unix(head.ReportDate, 0).UTC().Format(time.DateOnly)}
		if feed == bars && !protocol.IsMissing(r.Value(i, 1)) {
			content[key] += "quote "
		}
		content[key] += fmt.Sprint(r.Value(i, 0))
	}
	return content
}
