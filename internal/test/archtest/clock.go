package archtest

import (
	"fmt"
	"go/ast"
	"slices"
)

// wallClocks are the files that may read or convert the wall clock, with the reason. All others
// must measure with time.Since of an unchanged time.Now(), or with nanoseconds derived from one,
// because those use Go's monotonic clock, which never steps.
var wallClocks = []Exception{
	{"server/engine/today.go", "today, by which versions of attributes count"},
	{"server/engine/heartbeats.go", "converts an age by the monotonic clock into the time of a heartbeat"},
	{"server/engine/internal/series/report.go", "the year of a report date, which is data"},
	{"server/replica/raftfiles/record.go", "the time of an entry, which is data"},
	{"server/replica/raftfiles/pebblelog.go", "the time of an entry, which is data"},
	{"server/replica/raftfiles/snapshots.go", "the name of a snapshot, which is data"},
	{"server/replica/appender.go", "the stamp of an entry, which is data"},
	{"server/replica/single.go", "the stamp of an entry, which is data"},
	{"server/stream/append.go", "the stamp of a record, which is data"},
	{"server/stream/apply.go", "the age of a record that another process appended"},
	{"server/membership_stream.go", "the time of a checkpoint, which outlives the process"},
	{"internal/security/certs/expiry.go", "the expiry of a certificate, which is a date"},
	{"cmd/internal/cli/doctor/stream.go", "the age of a checkpoint that another process saved"},
	{"cmd/internal/cli/clusterview/clocks.go", "the clocks of the nodes, which it compares"},
	{"protocol/value.go", "dates of reports, which are data"},
	{"protocol/msg_backtest.go", "dates of reports, which are data"},
	{"protocol/msg_words.go", "dates of reports, which are data"},
	{"protocol/value_retention.go", "dates of reports, which are data"},
	{"ingest/job/retention.go", "whether a report date is in the future"},
	{"ingest/feeder/pipeline/precedence.go", "the dates of recent rows, which are data"},
	{"ingest/importer/mirror.go", "whether a report date is in the future"},
	{"ingest/importer/provisional.go", "whether a report date is in the future"},
	{"cmd/internal/cli/watchtable.go", "since when data is stale, for people"},
	{"internal/cluster/freshness/freshness.go", "since when data is stale, for people"},
	{"internal/cluster/transport/node_staleness.go", "since when data is stale, for people"},
	{"internal/cluster/transport/watch.go", "since when data is stale, for people"},
	{"internal/query/watch/staleness.go", "since when data is stale, for people"},
	{"server/engine/internal/notices/delays.go", "since when data is stale, for people"},
	{"cmd/internal/cli/panelrows.go", "the times of the rows of a join, which are data"},
	{"ingest/job/laterevents.go", "the day of a download, which is a date"},
	{"internal/cluster/wire/observe.go", "the time of a request, for people"},
	{"internal/telemetry/reqtrace/span.go", "the time of a span, for people"},
	{"client/putdays.go", "dates of reports, which are data"},
	{"client/time.go", "dates of reports, which are data"},
	{"internal/cluster/transport/conn_handshake.go", "a deadline in the past, which ends a handshake at once"},
	{"server/backup/send.go", "the time of a backup, for people"},
	{"server/stream/checkpoint/stage.go", "the name of a staged backup, which other nodes read"},
	{"cmd/internal/cli/backupset/schedule.go", "the age of a backup that another process made"},
	{"internal/telemetry/metric/clock.go", "the clock itself, for monitoring"},
	{"server/backuptime.go", "the time of a backup, for monitoring"},
	{"cmd/internal/cli/statusbackup.go", "the time of a backup, for people"},
	{"server/backup/file.go", "the name of a directory, for people"},
	{"ingest/destination/local.go", "the stamp of an import, which is data"},
	{"internal/base/marketzone/marketzone.go", "dates of reports, which are data"},
	{"internal/data/calendar/calendar.go", "trading days and hours, which are data"},
	{"internal/data/calendar/parse.go", "trading days, which are data"},
	{"internal/data/times/times.go", "the year of a report date, which is data"},
	{"ingest/check/dates.go", "the month of a report date, which is data"},
	{"internal/base/daytext/daytext.go", "dates of listings, which are data"},
	{"ingest/importer/members/lists.go", "days of memberships, which are data"},
	{"ingest/dataset/cells/zones.go", "dates of reports, which are data"},
	{"ingest/sample/generator/daily.go", "trading days, which are data"},
	{"ingest/sample/generator/live.go", "trading days, which are data"},
	{"ingest/sample/generator/exchanges.go", "trading days, which are data"},
	{"ingest/sample/generator/realistic.go", "dates of listings, which are data"},
	{"ingest/sample/generator/realistic_statements.go", "dates of reports, which are data"},
	{"bench/compare/appmarket.go", "the last day of a generated market, which is data"},
	{"ingest/formats/sqldb/values.go", "dates of reports, which are data"},
	{"ingest/feeder/pipeline/audit.go", "the time of the last comparison, which outlives the process"},
	{"ingest/feeder/pipeline/copy.go", "the time of the last comparison, which outlives the process"},
	{"ingest/feeder/source/polling/poll.go", "the time of the last comparison, which outlives the process"},
	{"ingest/feeder/source/polling/backfill.go", "when a source got new columns, which outlives the process"},
	{"ingest/feeder/source/replicalag/contact.go", "the last contact of a replica, which outlives the process"},
	{"ingest/feeder/source/replication/audit.go", "the time of the last comparison, which outlives the process"},
	{"ingest/feeder/source/replication/evidence.go", "compares times of the source with each other"},
	{"ingest/feeder/source/sqlsource/statements.go", "watermarks, which are data"},
	{"ingest/feeder/source/memory/memory.go", "the clock of a source, which is data"},
	{"ingest/feeder/source/polling/watermark.go", "watermarks, which are data"},
	{"ingest/feeder/source/replication/messages.go", "the time of a commit at the source, which is data"},
	{"ingest/feeder/quotebook/ledger.go", "whether the time of a quote is in the future"},
	{"ingest/feeder/quotes/row.go", "the times of quotes, which are data"},
	{"ingest/feeder/pipeline/completeness.go", "when a table was emptied, for people; the cutoffs of retentions, which are data"},
	{"ingest/feeder/pipeline/retention.go", "whether the date of a row is in the future"},
	{"ingest/feeder/pipeline/undated.go", "the day from which a value counts, which is data"},
	{"ingest/feeder/record/status.go", "the time of the last success, for people"},
	{"bench/compare/feeds.go", "the time of a commit in another process"},
	{"bench/compare/feedquotes.go", "the time of a commit in another process"},
	{"ingest/formats/sqlitedb/times.go", "dates of reports, which are data"},
	{"ingest/formats/sqlitedb/sqlitedb.go", "dates of reports, which are data"},
	{"cmd/internal/cli/top/page.go", "how long ago a request of another program ended, for people"},
	{"httpcompat/stats.go", "the text of a time, for people"},
	{"httpcompat/answerhead.go", "the date of an answer, for people"},
	{"bench/compare/report.go", "the text of a time, for people"},
}

// wallReadings convert a time to a number of the wall clock; wallTimes convert such a number to a
// time.
var (
	wallReadings = []string{"Unix", "UnixMilli", "UnixMicro", "UnixNano"}
	wallTimes    = []string{"Unix", "UnixMilli", "UnixMicro"}
	// stripping are the methods that remove the monotonic reading of a time.
	stripping = []string{"Round", "Truncate", "UTC", "Local", "In", "AddDate"}
)

// clocks returns the places that use times without their monotonic reading. It checks names, not
// types: UTC, Local and AddDate are methods of times alone; Round, Truncate and In are checked
// after time.Now() only.
func clocks(s *Source, excuse func(name string) bool) []Fault {
	if s.Judges() {
		return nil
	}
	var faults []Fault
	ast.Inspect(s.Syntax, func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok {
			return true
		}
		if what := wallClock(call); what != "" && !excuse(s.Path) {
			faults = append(faults, Fault{s.Path, s.line(call.Pos()), fmt.Sprintf("%s is the wall clock, which steps: measure with "+
				"time.Since of a kept time.Now(), or list the file with the reason in archtest/clock.go", what)})
		}
		return true
	})
	return faults
}

// wallClock returns the name of a call that reads or makes a time of the wall clock, or "".
func wallClock(call *ast.CallExpr) string {
	f, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return ""
	}
	name := f.Sel.Name
	if x, ok := f.X.(*ast.Ident); ok && x.Name == "time" {
		if slices.Contains(wallTimes, name) {
			return "time." + name
		}
		return ""
	}
	inner, ok := f.X.(*ast.CallExpr)
	ofNow := ok && isCall(inner, "time", "Now")
	switch {
	case len(call.Args) == 0 && slices.Contains(wallReadings, name),
		ofNow && slices.Contains(stripping, name),
		name == "UTC" && len(call.Args) == 0, name == "Local" && len(call.Args) == 0, name == "AddDate" && len(call.Args) == 3:
		return "(time.Time)." + name
	}
	return ""
}
