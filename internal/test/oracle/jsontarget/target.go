package jsontarget

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/internal/test/oracle/oracletest"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Target asks a server in JSON: every query becomes a body that is sent to it, and the answer is
// read back with encoding/json.
//
// What JSON does not say is taken from Model: the seconds of a date within its day, the type of a
// report outside recent answers, column names of rows, the catalog's version, which of several
// faults an error may name. It is taken only where what JSON does say agrees. What JSON cannot ask
// or write goes to Direct alone; see zeroMeansAbsent, wholeDays, saveBodyOf, subjectsBodyOf and
// needsAdoption.
type Target struct {
	TB     testing.TB
	URL    string            // of the server, without a slash at the end
	Model  *oracle.Model     // what the server's data should be; whoever applies writes keeps it so
	Direct oracletest.Target // the server's data, asked otherwise
	At     func(now int64)   // sets the time of the writes that come
}

var _ oracletest.Target = (*Target)(nil)

func (t *Target) direct(q oracletest.Query) oracletest.Answer {
	return oracletest.Ask(t.Model, q, nil)
}

// envelopeJSON is any envelope.
type envelopeJSON struct {
	StatusCode int                      `json:"status_code"`
	StatusMsg  string                   `json:"status_msg"`
	Code       int                      `json:"code"`
	Message    string                   `json:"message"`
	Data       json.RawMessage          `json:"data"`
	Detail     string                   `json:"detail"`
	Error      *struct{ Detail string } // It follows the dates of a screen that has failed.

	Total, Kept, Universe, Unknown int    // of a screen
	LeftOut                        int    `json:"left_out"`
	Groups, Ungrouped              int    // of groups
	AppliedIndex                   uint64 `json:"applied_index"`

	Renamed renamedJSON

	Subject          subjectJSON // of an explanation, as what follows
	Group            string
	Reported, Passes bool
	InUniverse       bool   `json:"in_universe"`
	ExcludedBy       string `json:"excluded_by"`
}

// renamedJSON has current keys by former keys.
type renamedJSON map[string]string

func (r renamedJSON) list() (list []protocol.Renamed) {
	for _, from := range slices.Sorted(maps.Keys(r)) {
		list = append(list, protocol.Renamed{From: from, To: r[from]})
	}
	return list
}

// call sends a request and reads data from its answer; err is what the model says, which tells
// apart the codes that JSON does not.
func (t *Target) call(method, path, body string, data any, direct error) (applied uint64, err error) {
	_, applied, err = t.callWhole(method, path, body, data, direct)
	return applied, err
}

// callWhole is call that returns what stands beside data too.
func (t *Target) callWhole(method, path, body string, data any, direct error) (e envelopeJSON, applied uint64, err error) {
	r, err := exchange(method, t.URL+path, body)
	if err != nil {
		return e, 0, err
	}
	if err := json.Unmarshal([]byte(r.body), &e); err != nil {
		return e, 0, fmt.Errorf("%s %s %s: answer %q: %w", method, path, body, r.body, err)
	}
	if strings.HasPrefix(path, "/data/v1") {
		e.StatusCode, e.StatusMsg = e.Code, e.Message
		if r.status != e.Code {
			return e, 0, fmt.Errorf("%s: HTTP status %d with code %d", path, r.status, e.Code)
		}
		if e.Code == 200 {
			e.StatusCode = 0
		}
	}
	if strings.HasPrefix(path, "/api/v2/") && r.status != 200 {
		e.StatusCode, e.StatusMsg = r.status, e.Detail
	}
	if e.StatusCode != 0 {
		return e, 0, t.errorOf(path, e, direct)
	}
	if err := json.Unmarshal(e.Data, data); err != nil {
		return e, 0, fmt.Errorf("%s: data %s: %w", path, e.Data, err)
	}
	applied, err = strconv.ParseUint(r.header.Get("X-Kamaitachi-Applied"), 10, 64)
	return e, applied, err
}

// errorOf returns the error that an answer tells.
func (t *Target) errorOf(path string, e envelopeJSON, direct error) error {
	codes := map[int][]protocol.Code{
		400: {protocol.CodeBadRequest, protocol.CodeUnknownIndicator}, 404: {protocol.CodeNotFound},
	}[e.StatusCode]
	if strings.Contains(path, "/selection/") {
		codes = nil
		if e.StatusCode == -1 {
			codes = []protocol.Code{protocol.CodeBadRequest, protocol.CodeUnknownIndicator, protocol.CodeNotFound}
		}
	}
	for _, code := range codes {
		if err := protocol.Errorf(code, "%s", e.StatusMsg); oracle.DiffErrors(direct, err) == "" {
			return err
		}
	}
	return fmt.Errorf("%s: status_code %d %q, which does not say %w", path, e.StatusCode, e.StatusMsg, direct)
}

// object builds the body of a request; members that are their type's zero are left out.
type object map[string]any

func (o object) String() string {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(map[string]any(o)); err != nil {
		panic(err)
	}
	return b.String()
}

func (o object) view(v *protocol.View) object {
	o["ids"] = strings.Join(v.IDs, ",")
	o["report_types"], o["known_at"] = v.ReportTypes, timeJSON(v.KnownAt.Seconds)
	if v.Table != "" {
		o["table"] = v.Table
	}
	return o
}

func (o object) ranking(q *protocol.Ranking) object {
	o["field"], o["offset"], o["limit"] = q.Field, q.Offset, q.Limit
	switch q.Order {
	case protocol.Descending:
	case protocol.Ascending:
		o["order"] = 1
	default:
		o["order"] = "upwards" // JSON knows no other order that there is not
	}
	return o
}

func (o object) selection(s *protocol.Selection) object {
	match := "no such match"
	if int(s.Match) < 2 {
		match = []string{"contains", "exact"}[s.Match]
	}
	o["selection"] = object{"id": s.Kind, "topic": s.Topic, "subject": s.Subject, "keyword": s.Keyword, "match": match}
	return o
}

func (o object) days(r protocol.Range) object {
	if r.From.Given {
		o["start_date"] = string(protocol.AppendDay(nil, r.From.Seconds))
	}
	if r.To.Given {
		o["end_date"] = string(protocol.AppendDay(nil, r.To.Seconds))
	}
	return o
}

func (o object) span(r protocol.Range) object {
	if r.From.Given {
		o["from"] = timeJSON(r.From.Seconds)
	}
	if r.To.Given {
		o["to"] = timeJSON(r.To.Seconds)
	}
	return o
}

// timeJSON returns a time as JSON can say it: UTC seconds where no other number could be meant,
// else a text (rule 0). What is outside the calendar stays a number, to be refused.
func timeJSON(seconds int64) any {
	size := max(seconds, -seconds)
	if seconds == 0 || size >= 1e8 && size < 1e11 || seconds < protocol.MinTime || seconds > protocol.MaxTime {
		return seconds
	}
	return time.Unix(seconds, 0).UTC().Format(time.RFC3339)
}

// zeroMeansAbsent reports whether JSON can say an instant of which 0 means that none is given
// (decision 9).
func zeroMeansAbsent(i protocol.Instant) bool { return !i.Given || i.Seconds != 0 }

// wholeDays reports whether a range is one from the start of a day to the end of one.
func wholeDays(r protocol.Range) bool {
	fits := func(i protocol.Instant, offset int64) bool {
		valid := i.Seconds >= protocol.MinTime && i.Seconds <= protocol.MaxTime
		return !i.Given || valid && protocol.DayStart(i.Seconds)+offset == i.Seconds
	}
	return fits(r.From, 0) && fits(r.To, protocol.SecondsPerDay-1)
}

// odd reports whether a query asks for what there is not, which JSON cannot.
func odd(w protocol.With) bool { return w&^protocol.AskWith != 0 }

// Query asks a query in JSON.
func (t *Target) Query(q protocol.Query, r *protocol.Result) error {
	if reinterpreted(q) {
		return t.Direct.Query(q, r)
	}
	switch q := q.(type) {
	case *protocol.Snapshot:
		return t.snapshot(q, r)
	case *protocol.Period:
		return t.period(q, r)
	case *protocol.Recent:
		return t.recent(q, r)
	case *protocol.SelectSnapshot:
		return t.selectSnapshot(q, r)
	case *protocol.SelectPeriod:
		return t.selectPeriod(q, r)
	case *protocol.Get:
		return t.get(q, r)
	case *protocol.Search:
		return t.search(q, r)
	}
	return protocol.Errorf(protocol.CodeUnsupported, "%s is not asked in JSON", q.Op())
}

func (t *Target) snapshot(q *protocol.Snapshot, r *protocol.Result) error {
	if !zeroMeansAbsent(q.Timestamp) || !zeroMeansAbsent(q.KnownAt) || !wholeDays(q.Range) || odd(q.With) {
		return t.Direct.Query(q, r)
	}
	o := object{"topic": q.Topic, "timestamp": timeJSON(q.Timestamp.Seconds), "subject_keys": q.Subjects, "where": q.Where}
	return t.ranked("/kamaitachi/api/data/v1/snapshot", o.view(&q.View).ranking(&q.Ranking).days(q.Range), q.IDs, q, r)
}

func (t *Target) selectSnapshot(q *protocol.SelectSnapshot, r *protocol.Result) error {
	if !zeroMeansAbsent(q.Timestamp) || !zeroMeansAbsent(q.KnownAt) || !wholeDays(q.Range) || odd(q.With) {
		return t.Direct.Query(q, r)
	}
	o := object{"timestamp": timeJSON(q.Timestamp.Seconds), "where": q.Where}.selection(&q.Selection)
	return t.ranked("/kamaitachi/api/selection/v1/snapshot", o.view(&q.View).ranking(&q.Ranking).days(q.Range), q.IDs, q, r)
}

func (t *Target) period(q *protocol.Period, r *protocol.Result) error {
	if !zeroMeansAbsent(q.KnownAt) || odd(q.With) || q.OmitInherited || q.AsFiled {
		return t.Direct.Query(q, r)
	}
	o := object{"subjects": strings.Join(q.Subjects, " ,, "), "superseded": q.With&protocol.WithSuperseded != 0,
		"adjusted": q.Adjusted}
	return t.series("/kamaitachi/api/data/v1/period", o.view(&q.View).span(q.Range), false, q, r)
}

func (t *Target) recent(q *protocol.Recent, r *protocol.Result) error {
	bad := func(p int64) bool { return p < protocol.MinTime || p > protocol.MaxTime }
	if !zeroMeansAbsent(q.KnownAt) || odd(q.With) || slices.ContainsFunc(q.Periods, bad) {
		return t.Direct.Query(q, r)
	}
	var periods []string
	for _, p := range q.Periods {
		periods = append(periods, time.Unix(p, 0).UTC().Format(time.DateOnly))
	}
	o := object{"subject_keys": q.Subjects, "periods": periods, "limit": q.Limit, "superseded": q.With&protocol.WithSuperseded != 0,
		"adjusted": q.Adjusted}
	return t.series("/api/v1/snapshot/recent", o.view(&q.View), true, q, r)
}

func (t *Target) selectPeriod(q *protocol.SelectPeriod, r *protocol.Result) error {
	if !zeroMeansAbsent(q.KnownAt) || odd(q.With) {
		return t.Direct.Query(q, r)
	}
	o := object{"where": q.Where}.selection(&q.Selection).view(&q.View).ranking(&q.Ranking).span(q.Range)
	return t.byDay("/kamaitachi/api/selection/v1/period", o, q.IDs, q, r)
}

func (t *Target) get(q *protocol.Get, r *protocol.Result) error {
	path := "/data/v1/get/" + url.PathEscape(q.Subject)
	if q.Table != "" {
		path += "?tableId=" + url.QueryEscape(q.Table)
	}
	var data rowJSON
	d := t.direct(q)
	envelope, applied, err := t.callWhole("GET", path, "", &data, d.Err)
	if err != nil {
		return err
	}
	err = t.rows(applied, []rowJSON{data}, 0, d.Result, r)
	r.Renamed = envelope.Renamed.list()
	return err
}

func (t *Target) search(q *protocol.Search, r *protocol.Result) error {
	if !zeroMeansAbsent(q.Range.From) || !zeroMeansAbsent(q.Range.To) {
		return t.Direct.Query(q, r)
	}
	o := object{"subjectIds": q.Subjects, "offset": q.Offset, "limit": q.Limit,
		"startTime": timeJSON(q.Range.From.Seconds), "endTime": timeJSON(q.Range.To.Seconds)}
	// The defaults of this route are those of the legacy server.
	o["tableId"] = cmp.Or(q.Table, "1")
	if q.Limit == 0 && len(q.Subjects) == 0 {
		o["limit"] = protocol.DefaultSearchLimit
	}
	var data struct {
		Rows  []rowJSON
		Count int
	}
	d := t.direct(q)
	envelope, applied, err := t.callWhole("POST", "/data/v1/search", o.String(), &data, d.Err)
	if err != nil {
		return err
	}
	err = t.rows(applied, data.Rows, data.Count, d.Result, r)
	r.Renamed = envelope.Renamed.list()
	return err
}

func (t *Target) Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error {
	if q.History || q.At.Given {
		return t.Direct.Subjects(q, l)
	}
	args := url.Values{"limit": {strconv.Itoa(q.Limit)}, "topic": {q.Topic}, "after": {q.After}}
	for _, tag := range q.Tags {
		args.Add("tag."+tag.Kind, tag.Text)
	}
	var data []subjectJSON
	applied, err := t.call("GET", "/api/v2/subjects?"+args.Encode(), "", &data, t.direct(q).Err)
	if err != nil {
		return err
	}
	*l = protocol.SubjectList{Applied: applied}
	for _, s := range data {
		l.Subjects = append(l.Subjects, s.subject())
	}
	return nil
}

func (t *Target) Values(q *protocol.ListValues, l *protocol.ValueList) error {
	args := url.Values{"of": {q.Of}, "limit": {strconv.Itoa(q.Limit)}, "topic": {q.Topic}, "after": {q.After}}
	if q.At.Given {
		args.Set("at", fmt.Sprint(timeJSON(q.At.Seconds)))
	}
	var data []protocol.ValueCount
	applied, err := t.call("GET", "/api/v2/values?"+args.Encode(), "", &data, t.direct(q).Err)
	if err != nil {
		return err
	}
	if data == nil {
		return fmt.Errorf("values of %q: data is null", q.Of)
	}
	*l = protocol.ValueList{Applied: applied, Values: data}
	return nil
}

// tableOf names the table of a write, which the endpoints require.
func tableOf(table string) string {
	if table == "" {
		return "1"
	}
	return table
}

func (t *Target) Apply(w *protocol.Write) (uint64, error) {
	t.At(w.Time)
	send := func(method, path, body string) (uint64, error) {
		var data json.RawMessage
		direct := wouldSay(t.Model.Catalog().Tables, w)
		return t.call(method, path, body, &data, direct)
	}
	if t.Model.UnderCurrentKeys(w) != nil { // A save would take the key, where a put is rejected.
		return t.Direct.Apply(w)
	}
	if body, ok := saveBodyOf(w.Put); ok {
		return send("POST", "/data/v1/save?id="+url.QueryEscape(tableOf(w.Put.Table)), body)
	}
	if d := w.Delete; d != nil && len(d.Subjects) == 1 {
		return send("DELETE", "/data/v1/delete/"+url.PathEscape(d.Subjects[0])+"/?tableId="+url.QueryEscape(tableOf(d.Table)), "")
	}
	if body, ok := subjectsBodyOf(w.Subjects); ok {
		return send("POST", "/api/v2/subjects?replace=true", body)
	}
	if body, ok := tablesBodyOf(w.Tables); ok && !needsAdoption(t.Model.Catalog().Tables, w.Tables.Tables) {
		return send("POST", "/api/v2/tables", body)
	}
	return t.Direct.Apply(w)
}
