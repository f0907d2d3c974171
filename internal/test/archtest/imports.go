package archtest

import (
	"fmt"
	"strconv"
	"strings"
)

// limit narrows what a folder may import beyond the order of the layers. A package may always
// import its own folder and internal/base.
type limit struct {
	dir  string // a package; with "/..." those inside it too
	only []string
	why  string
}

// belowTheWriter is what the parts of a feeder may import. It lacks every package that can reach a
// cluster.
var belowTheWriter = []string{"protocol", "internal/data/...", "ingest/dataset/...", "ingest/formats/...", "ingest/importer/...", "ingest/feeder/..."}

// limits do not apply to tests, which may use real parts.
var limits = []limit{
	{"client/...", []string{"protocol", "internal/cluster/...", "internal/data/tableref", "internal/data/times", "internal/query/operation",
		"internal/security/..."}, "the SDK links no server"},
	{"client", []string{"protocol", "client/internal/hooks", "internal/cluster/breaker", "internal/cluster/transport", "internal/query/operation",
		"internal/data/tableref", "internal/data/times", "internal/security/..."}, "the SDK links etcd only through client/etcdv3"},
	{"client/internal/hooks", []string{"internal/cluster/transport"}, "it only declares variables for the SDK's tests"},
	{"examples/...", []string{"client/...", "embedding", "gateway", "httpcompat", "protocol", "server"}, "examples import what an application can"},
	{"embedding", []string{"internal/..."}, "it only names the types of options"},
	{"conf/library", nil, "it only embeds files"},
	{"conf/maps", nil, "it only embeds files"},
	{"httpcompat/...", []string{"protocol", "internal/..."}, "nodes and gateways implement the interface that it declares"},
	{"httpcompat/internal/decode", []string{"protocol", "internal/data/..."}, "decoding depends on neither HTTP nor the backend"},
	{"httpcompat/internal/render", []string{"protocol", "internal/data/...", "internal/sys/..."}, "rendering depends on neither HTTP nor the backend"},
	{"httpcompat/internal/http1", []string{"internal/net/..."}, "the HTTP/1 server knows no endpoint"},
	{"internal/data/jsonscan", nil, "the scanner knows only JSON"},
	{"gateway/...", []string{"conf", "httpcompat", "protocol", "internal/..."}, "it reaches nodes only as a client"},
	{"bench/...", []string{"client", "protocol", "ingest/sample/...", "internal/..."}, "it measures what a user sees"},
	{"server/...", []string{"protocol", "internal/..."}, "a node is not a client, and does not read configuration"},
	{"server/engine/...", []string{"protocol", "server/store", "internal/data/times", "internal/data/calendar", "internal/query/...", "internal/sys/..."},
		"the engine depends on neither the network nor the log"},
	{"server/engine/internal/series", []string{"protocol", "internal/sys/prefetch"}, "series storage depends on neither its readers nor its writers"},
	{"server/engine/internal/model", []string{"protocol", "server/store", "server/engine/internal/rank", "server/engine/internal/series",
		"server/engine/internal/validate", "internal/data/calendar", "internal/query/...", "internal/sys/..."},
		"the data model depends on neither its readers nor its writers"},
	{"server/engine/internal/screen", []string{"protocol", "server/engine/internal/rank", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/validate", "server/engine/internal/exchange", "server/engine/internal/partial", "internal/query/expr", "internal/query/running",
		"server/engine/internal/buffers", "server/engine/internal/pit", "server/engine/internal/notices", "server/engine/internal/timeindex", "internal/query/delays",
		"internal/query/override", "internal/query/savedscreen", "internal/query/caches", "server/engine/internal/asof"},
		"screens read data through a read-only view"},
	{"server/engine/internal/notices", []string{"protocol", "server/engine/internal/asof", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/buffers", "server/engine/internal/partial", "server/engine/internal/pit", "internal/query/expr", "internal/query/delays"},
		"the rules of notices read reports, and run no query"},
	{"server/engine/internal/pit", []string{"protocol", "server/engine/internal/asof", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/buffers", "server/engine/internal/validate", "server/engine/internal/timeindex", "internal/query/expr", "internal/query/running"},
		"the point-in-time reader depends on neither screens nor shards"},
	{"server/engine/internal/asof", []string{"protocol", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/partial", "internal/query/expr"}, "the rules of time depend on no reader and no cache"},
	{"server/engine/internal/timeindex", []string{"protocol", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/buffers", "internal/query/expr", "internal/query/caches"}, "the time index arranges reports, and evaluates nothing"},
	{"server/engine/internal/scatter", []string{"protocol", "server/engine/internal/asof", "server/engine/internal/model", "server/engine/internal/series",
		"server/engine/internal/derived", "server/engine/internal/screen", "server/engine/internal/exchange", "server/engine/internal/partial",
		"internal/query/caches", "internal/query/expr", "internal/query/operation", "internal/query/override", "internal/query/running"},
		"jobs reach their engine only through scatter.Host"},
	{"server/engine/internal/survey", []string{"protocol", "server/engine/internal/model", "server/engine/internal/write",
		"server/engine/internal/lateness", "server/engine/internal/exchange", "server/engine/internal/partial"},
		"surveys reach their engine only through survey.Host, and run no query"},
	{"server/engine/internal/exchange", []string{"protocol", "server/engine/internal/partial", "internal/query/running"},
		"messages between shards know neither plans nor the network"},
	{"server/engine/internal/partial", []string{"protocol", "server/engine/internal/rank"}, "mergeable values do no I/O"},
	{"server/engine/internal/dedup", []string{"protocol", "server/store"}, "deduplication depends on the log alone"},
	{"server/store/...", []string{"protocol", "server/disk", "internal/sys/..."}, "the store does not depend on its readers"},
	{"server/replica/...", []string{"protocol", "server/archive", "server/disk", "internal/..."}, "the log orders writes for any state machine"},
	{"server/state/...", []string{"protocol", "server/engine", "server/store"}, "the state machine works with any log"},
	{"server/backup", []string{"protocol", "server/archive", "server/store", "internal/sys/durable"}, "a backup consists of a store's files"},
	{"internal/query/expr/...", []string{"internal/data/times", "internal/data/jsonscan"}, "expressions know values, not tables or reports"},
	{"cmd/internal/daemon/...", []string{"conf", "gateway", "httpcompat", "protocol", "server/...", "internal/..."}, "nodes and gateways link no commands"},
	{"ingest/feeder/source/...", belowTheWriter, "a feeder writes only through record.Writer"},
	{"ingest/feeder/pipeline", belowTheWriter, "a feeder writes only through record.Writer"},
	{"ingest/feeder/quotebook", belowTheWriter, "a feeder writes only through record.Writer"},
	{"ingest/feeder/subjects", []string{"protocol", "internal/data/...", "ingest/formats/sqldb"}, "the directory depends on neither sources nor sessions"},
	{"internal/test/oracle/...", []string{"protocol"}, "the oracle is written from the docs alone, so that it can check the engine"},
}

// guard bounds the packages that may import something, ours or not.
type guard struct {
	target string // an import path, ours below Module; with "/..." those inside it too
	from   []string
	tests  bool // all tests may import it
	why    string
}

// guards apply to programs, and to tests unless they say otherwise.
var guards = []guard{
	{Module + "/cmd/...", nil, false, "libraries do not import programs"},
	{Module + "/cmd/internal/cli", []string{"cmd/kamaitachi/...", "cmd/internal/querytest"}, false, "it links every command"},
	{Module + "/bench/compare", []string{"bench/cmd/compare", "docs/pictures"}, true, "no released program installs or runs peers"},
	{Module + "/server/engine/internal/screen", []string{"server/engine", "server/engine/internal/scatter"}, false, "writes and derived views do not depend on screens"},
	{Module + "/ingest/feeder/source/memory", nil, true, "test support is not linked into programs"},
	{Module + "/internal/test/...", nil, true, "test support is not linked into programs"},
	{Module + "/internal/cluster/transport", []string{"client/...", "gateway/...", "internal/cluster/...", "cmd/internal/daemon/..."}, true,
		"only proxies bypass the SDK"},
	{Module + "/internal/cluster/devetcd/...", []string{"cmd/kamaitachi/..."}, true, "only the main program links etcd's server"},
	{"go.etcd.io/etcd/server/...", []string{"internal/cluster/devetcd/..."}, false, "one package embeds etcd"},
	{"github.com/hanwen/go-fuse/...", []string{"internal/test/faultfs"}, false, "one package mounts file systems"},
	{Module + "/internal/data/dataframe/parquet", []string{"cmd/internal/cli/..."}, true, "only commands write Parquet"},
	{"github.com/parquet-go/parquet-go/...", []string{"internal/data/dataframe/parquet", "ingest/formats/parquetfile"}, true, "one package writes Parquet, and one reads it"},
	{"github.com/apache/arrow-go/...", []string{"internal/data/dataframe"}, true, "one package writes Arrow"},
	{"github.com/apache/arrow-go/v18/parquet/...", nil, true, "it is the second implementation in the tests of internal/data"},
	{"github.com/google/flatbuffers/...", []string{"ingest/formats/parquetfile"}, true, "one package reads the metadata of Arrow in Parquet files"},
	{"github.com/xuri/excelize/...", nil, true, "it is the second implementation in the tests of ingest/formats/xlsx"},
	{"github.com/spf13/cobra/doc", []string{"cmd/internal/cli/manpages"}, false, "only the main program writes man pages"},
	{Module + "/cmd/internal/cli/manpages", []string{"cmd/kamaitachi/..."}, true, "only the main program writes man pages"},
	{"github.com/jedib0t/go-pretty/...", []string{"internal/term/table"}, false, "one package prints tables"},
	{"github.com/peterh/liner", []string{"cmd/internal/cli/shell"}, false, "one package edits lines"},
	{"github.com/mozillazg/go-pinyin", []string{"internal/query/search"}, false, "one package knows pinyin"},
	{"github.com/agnivade/levenshtein", []string{"internal/base/suggest"}, false, "one package compares words"},
	{"modernc.org/sqlite/...", []string{"ingest/formats/sqlitedb/..."}, false, "only the import command reads SQLite"},
	{"github.com/jackc/...", []string{"ingest/formats/sqldb", "ingest/feeder/...", "internal/test/dbtest"}, true,
		"nodes and gateways link no database driver"},
	{"github.com/go-sql-driver/...", []string{"ingest/formats/sqldb", "internal/test/dbtest"}, true,
		"nodes and gateways link no database driver"},
	{"github.com/nats-io/...", []string{"server/stream/jetstream", "internal/test/natstest"}, true, "one package speaks to NATS"},
	{Module + "/server/stream/jetstream", []string{"cmd/internal/daemon/noded"}, true, "a program that embeds a node links no driver unless it asks for one"},
	{"github.com/minio/...", []string{"server/stream/checkpoint/s3", "internal/test/s3test"}, false, "one package speaks to S3"},
	{Module + "/server/stream/checkpoint/s3", []string{"cmd/internal/daemon/noded"}, true, "a program that embeds a node links S3 only if it asks for it"},
	{"github.com/ulikunitz/xz/...", []string{"ingest/formats/files"}, false, "only the import command unpacks xz"},
	{"golang.org/x/text/encoding/...", []string{"internal/base/textfile", "ingest/formats/files"}, false,
		"one package decodes text, and one names the code pages"},
}

// matches reports whether path equals pattern, or lies inside it if pattern ends with "/...".
func matches(pattern, path string) bool {
	inside, all := strings.CutSuffix(pattern, "/...")
	return path == inside || all && strings.HasPrefix(path, inside+"/")
}

func matchesAny(patterns []string, path string) bool {
	for _, p := range patterns {
		if matches(p, path) {
			return true
		}
	}
	return false
}

// imports returns the imports of a file that a layer, limit or guard forbids.
func imports(s *Source) []Fault {
	var faults []Fault
	for _, spec := range s.Syntax.Imports {
		target, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			continue // the parser has rejected it
		}
		if why := forbidden(s, target); why != "" {
			faults = append(faults, Fault{s.Path, s.line(spec.Pos()), fmt.Sprintf("imports %s: %s", target, why)})
		}
	}
	return faults
}

// forbidden returns why the file may not import target, and "" if it may.
func forbidden(s *Source, target string) string {
	for _, g := range guards {
		inside := matches(strings.TrimPrefix(g.target, Module+"/"), s.Dir())
		if matches(g.target, target) && !inside && !matchesAny(g.from, s.Dir()) && !(g.tests && s.Test()) {
			return g.why
		}
	}
	ours, isOurs := strings.CutPrefix(target, Module+"/")
	if s.Test() || !isOurs || matches("internal/base/...", ours) {
		return ""
	}
	if why := above(s.Dir(), ours); why != "" {
		return why
	}
	for _, l := range limits {
		if matches(l.dir, s.Dir()) && !matches(l.dir, ours) && !matchesAny(l.only, ours) {
			return l.why
		}
	}
	return ""
}
