package oracletest

import (
	"sync/atomic"
	"time"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Clock is the time of a target, in UTC seconds.
type Clock struct{ atomic.Int64 }

// Now implements the clock of an engine.
func (c *Clock) Now() time.Time { return time.Unix(c.Load(), 0) }

const hour = 3600

// zoneHistory draws writes and queries around one day.
type zoneHistory struct {
	session
	first int64 // the day before a clock change
	now   Clock
}

// CheckZones is Check with a history in which market zones change, most dates have a time of day,
// and the clock passes the midnights of several zones (docs/internals/spec/semantics.md, rules 38
// and 39).
func CheckZones(t *rapid.T, open func(*Clock) Target) {
	z := &zoneHistory{first: day(pick(t, "day", []string{"2024-03-09", "2024-03-30", "2024-04-06", "2024-10-26", "2024-11-02"}))}
	z.now.Store(z.first)
	z.session = session{model: oracle.New(), target: open(&z.now), world: &World{Keys: subjectKeys[:3], Tagged: true}}
	closeAfter(t, z.target)
	z.model.Now = protocol.At(z.first)
	for _, w := range z.world.Setup() {
		z.write(w)
	}
	z.set(t)
	z.put(t)
	t.Repeat(map[string]func(*rapid.T){
		"set": z.set, "put": z.put, "feed": z.feed, "remove": z.remove, "attributes": z.attributes, "wait": z.wait, "": z.look,
	})
	if r, ok := z.target.(Reopener); ok {
		z.reopen(r)
	}
	if z.sweep(); z.failure != "" {
		t.Fatal(z.failure)
	}
}

func (z *zoneHistory) instant(t *rapid.T) protocol.Instant {
	clock := pick(t, "time of day", []int64{0, 0, 1, 4 * hour, 5 * hour, 13 * hour, 14 * hour, 16 * hour, 23 * hour, 24*hour - 1})
	return protocol.At(z.first + pick(t, "days later", []int64{0, 1, 2})*protocol.SecondsPerDay + clock)
}

func (z *zoneHistory) optional(t *rapid.T) protocol.Instant {
	if often(t, "given") {
		return z.instant(t)
	}
	return protocol.Instant{}
}

func (z *zoneHistory) set(t *rapid.T) {
	zones := []string{"America/New_York", "Australia/Sydney", "Asia/Shanghai", "Europe/London", "", "none", "Local", "Mars/Tharsis"}
	var tables []protocol.Table
	for range pick(t, "changes", []int{1, 1, 2}) {
		midnights := pick(t, "local midnights", []string{"", "", "set", "clear"})
		forecasts := pick(t, "forecasts", []string{"", "", "set", "clear"})
		tables = append(tables, protocol.Table{Name: pick(t, "of", []string{"finance", "finance", "macro"}), MarketZone: pick(t, "zone", zones),
			LocalMidnights: midnights == "set", NoLocalMidnights: midnights == "clear",
			Overdue: pick(t, "overdue", []string{"", "", "0d", "1d", "none"}), Forecasts: forecasts == "set", NoForecasts: forecasts == "clear",
			Cadence: pick(t, "cadence", []protocol.Cadence{protocol.CadenceDay, 0, protocol.CadenceQuarter})})
	}
	z.write(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}})
}

func (z *zoneHistory) reports(t *rapid.T) protocol.Put {
	p := protocol.Put{Table: "finance", IDs: []string{"assets"}, Keep: pick(t, "keep", []protocol.Keep{0, protocol.Merge})}
	for i := range rapid.IntRange(1, 8).Draw(t, "reports") {
		p.Reports = append(p.Reports, protocol.Report{Subject: pick(t, "subject", z.world.Keys), ReportDate: z.instant(t).Seconds,
			DeclareDate: z.optional(t), Values: []float64{float64(10*len(z.history) + i)}})
	}
	return p
}

func (z *zoneHistory) put(t *rapid.T) { z.write(&protocol.Write{Put: new(z.reports(t))}) }

func (z *zoneHistory) feed(t *rapid.T) {
	w := &protocol.FeedWrite{Put: z.reports(t)}
	for _, r := range z.reports(t).Reports {
		w.Removals = append(w.Removals, protocol.Removal{Subject: r.Subject, ReportDate: r.ReportDate, DeclareDate: r.DeclareDate,
			After: rapid.IntRange(0, len(w.Put.Reports)).Draw(t, "after")})
	}
	z.write(&protocol.Write{Feed: w})
}

func (z *zoneHistory) remove(t *rapid.T) {
	r := &protocol.Remove{Kind: protocol.RemoveReports, Table: "finance", Range: protocol.Range{From: z.optional(t), To: z.optional(t)}}
	if sometimes(t, "one time") {
		r.Range.To = r.Range.From
	}
	if often(t, "of declare dates") {
		r.Range, r.Declared = r.Declared, r.Range
	}
	z.write(&protocol.Write{Remove: r})
}

// attributes writes a version that begins on the UTC day or the next.
func (z *zoneHistory) attributes(t *rapid.T) {
	u := protocol.SubjectUpdate{Set: protocol.FieldName | protocol.FieldStatus | protocol.FieldTopics,
		Effective: protocol.At(protocol.DayStart(z.now.Load()) + pick(t, "days ahead", []int64{0, 1})*protocol.SecondsPerDay)}
	u.Key, u.Name = pick(t, "subject", z.world.Keys), pick(t, "name", []string{"one", "other"})
	u.Status = pick(t, "status", []string{"listed", "listed", protocol.StatusDelisted})
	u.Topics = []string{pick(t, "topic", topics[:2])}
	z.write(&protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}})
}

func (z *zoneHistory) wait(t *rapid.T) {
	z.model.Now = protocol.At(z.now.Add(pick(t, "hours", []int64{1, 4, 9, 14}) * hour))
	z.history = append(z.history, "(the time is "+string(protocol.AppendTime(nil, z.now.Load()))+")")
}

// look asks for the stored dates, and for all that depends on today.
func (z *zoneHistory) look(t *rapid.T) {
	view := protocol.View{IDs: []string{"assets"}, With: protocol.WithSubjects}
	z.ask(&protocol.Snapshot{View: view, Topic: topics[0]})
	z.ask(&protocol.Snapshot{View: view, Subjects: z.world.Keys, Where: `name = "one" or days(report_date, at) = 1`})
	z.ask(&protocol.Screen{Topic: topics[0], Where: "days(report_date, at) >= 0"})
	z.ask(&protocol.Screen{Topic: topics[0], Where: "rank(assets) = 1", At: protocol.At(z.first + 48*hour), Today: true})
	z.ask(&protocol.Screen{At: z.optional(t), KnownAt: z.optional(t), Columns: []protocol.ScreenColumn{{Of: "assets"}, {Of: "at"}}})
	view.With |= protocol.WithReports | protocol.WithSuperseded
	z.ask(&protocol.Period{View: view, Subjects: z.world.Keys})
}
