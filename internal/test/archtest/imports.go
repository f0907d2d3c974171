package archtest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// room bounds the imports of some packages within this module. floors.go bounds them for all. Every
// package may import the packages inside it.
type room struct {
	dir  string // a package; with "/..." those inside it too
	only []string
	why  string
}

// rooms are the bounded packages. Tests may import more, to test against real parts.
var rooms = []room{
	{"protocol/...", nil, "it is the vocabulary that all others speak"},
	{"client/...", []string{"protocol", "internal/breaker", "internal/certs", "internal/credentials", "internal/registry", "internal/transport"}, "an SDK brings no server along"},
	{"client", []string{"protocol", "internal/breaker", "internal/certs", "internal/credentials", "internal/transport"}, "an SDK brings no etcd along unless it is asked to"},
	{"internal/transport/...", []string{"protocol", "internal/breaker", "internal/buffers", "internal/certs", "internal/foreign", "internal/keytable", "internal/notifier", "internal/throttle", "internal/tlsconn", "internal/traceparent"}, "it moves requests to nodes, whoever asks them"},
	{"examples/...", []string{"client/...", "protocol"}, "examples import what an application can"},
	{"conf", []string{"protocol", "internal/closest", "internal/credentials", "internal/textfile"}, "configuration knows no room that it configures"},
	{"conf/maps", nil, "it holds files"},
	{"httpcompat/...", []string{"protocol", "internal/admission", "internal/auth", "internal/breaker", "internal/buffers", "internal/certs", "internal/closest", "internal/console", "internal/dataframe", "internal/export", "internal/foreign", "internal/metric", "internal/netloop", "internal/observe", "internal/prefetch", "internal/sockets", "internal/throttle", "internal/times", "internal/tlsconn", "internal/traceparent"}, "node and gateway plug into the interface that it declares"},
	{"gateway/...", []string{"conf", "httpcompat", "protocol", "server/wire", "internal/..."}, "it reaches nodes as a client only"},
	{"bench/...", []string{"client", "protocol", "internal/..."}, "it measures what a user sees"},
	{"server", []string{"protocol", "server/...", "internal/admission", "internal/auth", "internal/buffers", "internal/certs", "internal/foreign", "internal/maxprocs", "internal/metric", "internal/observe", "internal/pause", "internal/throttle"}, "it moves bytes; the rooms inside it know the domain"},
	{"server/disk/...", nil, "it watches a file system, whatever lies on it"},
	{"server/engine/...", []string{"protocol", "server/store", "internal/closest", "internal/expr", "internal/hugepage", "internal/keytable", "internal/prefetch"}, "answers come from columns and rows alone"},
	{"internal/keytable", []string{"internal/prefetch"}, "it finds numbers of texts"},
	{"internal/hugepage", nil, "it allocates memory"},
	{"internal/prefetch", nil, "it passes addresses to the processor"},
	{"server/engine/rank", []string{"protocol", "internal/prefetch"}, "it orders candidates, wherever they come from"},
	{"server/engine/versions", nil, "it counts changes of what it is told"},
	{"server/store/...", []string{"protocol", "server/disk", "internal/fatal", "internal/maxprocs", "internal/throttle"}, "rows on disk know nothing of who reads them"},
	{"server/wire/...", []string{"protocol", "internal/auth", "internal/buffers", "internal/certs", "internal/foreign", "internal/maxprocs", "internal/metric", "internal/netloop", "internal/observe", "internal/sockets", "internal/throttle"}, "it moves frames for whoever answers them, node or gateway"},
	{"server/state/...", []string{"protocol", "server/engine", "server/store", "internal/throttle"}, "it is the engine over the store, for any log"},
	{"server/backup", []string{"protocol", "server/archive", "server/store"}, "a backup is files of a store, for any node"},
	{"server/archive", nil, "files in a stream are for snapshots and backups alike"},
	{"server/replica/...", []string{"protocol", "server/archive", "server/disk", "internal/admission", "internal/certs", "internal/fatal", "internal/foreign", "internal/notifier", "internal/pause", "internal/sockets", "internal/throttle", "internal/tlsconn"}, "a log orders writes for any state machine"},
	{"internal/times/...", []string{"protocol"}, "it reads and prints dates for whoever meets text"},
	{"internal/expr", []string{"internal/closest", "internal/times"}, "an expression knows neither tables nor reports, only the values that it is given"},
	{"internal/dataset/...", []string{"protocol", "conf/maps", "internal/closest", "internal/filekind", "internal/dataframe", "internal/textfile", "internal/times", "internal/termtext"}, "files become reports for whoever loads them"},
	{"internal/dataframe/...", []string{"protocol", "internal/times", "internal/version"}, "it prints rows, wherever they come from"},
	{"internal/export", []string{"protocol", "internal/dataframe"}, "it reads a table through whoever answers its queries"},
	{"internal/auth", []string{"protocol", "internal/textfile", "internal/throttle"}, "it says who may do what, on whatever port"},
	{"internal/admission", []string{"protocol", "internal/maxprocs", "internal/priority"}, "it counts requests, whatever they ask"},
	{"internal/observe", []string{"internal/credentials", "internal/metric", "internal/pause", "internal/throttle", "internal/traceparent"}, "it shows what it is told of requests, whatever port they came to"},
	{"internal/traceparent", nil, "a header"},
	{"internal/buffers", nil, "it lends memory, whatever is written there"},
	{"internal/breaker/...", nil, "it counts what it is told"},
	{"internal/closest/...", nil, "it compares words"},
	{"internal/throttle/...", nil, "it writes what it is told"},
	{"internal/fatal", nil, "it writes what it is told"},
	{"internal/foreign/...", nil, "first bytes and what to say to them"},
	{"internal/filekind", nil, "first bytes of files and what to say of them"},
	{"internal/sockets/...", []string{"internal/throttle"}, "descriptors and ports know no protocol"},
	{"internal/netloop/...", []string{"internal/buffers", "internal/fatal", "internal/maxprocs", "internal/sockets", "internal/throttle", "internal/tlsconn"}, "event loops know no protocol"},
	{"internal/registry/...", []string{"internal/throttle"}, "records in etcd are for whoever composes programs from rooms"},
	{"internal/version", nil, "a number"},
	{"internal/procfile", nil, "it reads files of /proc, whoever asks"},
	{"internal/priority", []string{"internal/maxprocs", "internal/procfile"}, "it knows threads, whatever runs there"},
	{"internal/maxprocs", []string{"internal/pause"}, "it sizes Go's scheduler, whatever runs there"},
	{"internal/pause", nil, "it waits"},
	{"internal/table", []string{"internal/termtext"}, "it prints what it is given"},
	{"internal/termtext", nil, "it escapes text for any program"},
	{"internal/textfile", nil, "it normalizes text for any parser"},
	{"internal/console", nil, "it holds files"},
	{"internal/command", []string{"internal/closest", "internal/termtext"}, "a command line knows nothing of what commands do"},
	{"internal/manpages", []string{"internal/command"}, "it writes what a command line says of itself"},
	{"internal/top", []string{"internal/certs", "internal/clusterview", "internal/credentials", "internal/metric", "internal/table", "internal/termtext"}, "it shows what nodes say of themselves"},
	{"internal/shell", []string{"client", "protocol", "internal/closest", "internal/command", "internal/expr", "internal/progress", "internal/table", "internal/termtext"}, "it runs commands, whatever they are"},
	{"internal/credentials", nil, "an address and the environment say who asks"},
	{"internal/certs", nil, "files and the clock say what a certificate is worth"},
	{"internal/tlsconn", nil, "it moves records, whoever has read them"},
	{"internal/discovery", []string{"conf", "internal/auth", "internal/certs", "internal/registry", "internal/transport"}, "it finds nodes in etcd"},
	{"internal/clusterview", []string{"client", "conf", "protocol", "internal/credentials", "internal/discovery", "internal/registry"}, "it sees a cluster from outside"},
	{"internal/doctor", []string{"conf", "server", "server/disk", "server/store", "internal/auth", "internal/certs", "internal/clusterview", "internal/daemon", "internal/filekind", "internal/gatewayd", "internal/procfile",
		"internal/noded", "internal/sockets"}, "it looks at programs with the eyes that they have themselves"},
	{"internal/membership", []string{"conf", "server", "server/replica", "internal/auth", "internal/discovery", "internal/pause", "internal/registry", "internal/throttle"},
		"it places a node in a cluster, whatever its ports are"},
	{"internal/nodehttp", []string{"conf", "gateway", "httpcompat", "protocol", "server", "internal/admission", "internal/auth", "internal/certs", "internal/pause", "internal/transport"}, "it puts a node behind the JSON endpoints"},
	{"internal/daemon", []string{"conf", "httpcompat", "protocol", "server/wire", "internal/auth", "internal/breaker", "internal/certs", "internal/child", "internal/command", "internal/foreign",
		"internal/maxprocs", "internal/netloop", "internal/observe", "internal/private", "internal/progress", "internal/sockets", "internal/termtext"}, "it is what every long-running program has"},
	{"internal/noded", []string{"conf", "httpcompat", "server/...", "server", "internal/command", "internal/daemon", "internal/filekind", "internal/maxprocs", "internal/membership", "internal/netloop", "internal/nodehttp",
		"internal/pause", "internal/priority", "internal/private", "internal/sockets"}, "it runs a node, and nothing that only the whole product has"},
	{"internal/gatewayd", []string{"conf", "gateway", "httpcompat", "internal/auth", "internal/breaker", "internal/certs", "internal/command", "internal/daemon", "internal/discovery",
		"internal/maxprocs", "internal/netloop", "internal/observe", "internal/private", "internal/registry", "internal/sockets", "internal/transport"}, "it runs a gateway, and nothing that only the whole product has"},
	{"internal/localcluster/...", []string{"conf", "internal/certs", "internal/child", "internal/pause", "internal/sockets"}, "it runs the program by its command line"},
	{"internal/devetcd/...", []string{"internal/throttle"}, "an etcd knows nobody who uses it"},
	{"internal/test/oracle/...", []string{"protocol"}, "it is written from semantics.md alone, so that it can judge the engine"},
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
	{Module + "/cmd/...", nil, false, "programs are wired from rooms, never the other way"},
	{Module + "/internal/cli", []string{"cmd/kamaitachi/..."}, false, "it links every command; other programs take what they need"},
	{Module + "/internal/test/...", nil, true, "what tests judge and break with is not linked into programs"},
	{Module + "/internal/transport", []string{"client/...", "gateway/...", "internal/discovery", "internal/gatewayd", "internal/nodehttp"}, true,
		"programs ask nodes through client; only those that pass requests on look below it"},
	{Module + "/internal/devetcd/...", []string{"cmd/kamaitachi/..."}, true, "only the whole product links etcd's server"},
	{"go.etcd.io/etcd/server/...", []string{"internal/devetcd/..."}, false, "one room runs an etcd of its own"},
	{"github.com/hanwen/go-fuse/...", []string{"internal/test/faultfs"}, false, "one room mounts file systems"},
	{Module + "/internal/dataset/sqlitedb/...", []string{"internal/cli/...", "internal/dataset/files"}, true, "only the import command reads SQLite"},
	{Module + "/internal/dataset/files", []string{"internal/cli"}, true, "only the import command reads files in any form"},
	{Module + "/internal/dataset/parquetfile", []string{"internal/dataset/files"}, true, "only the import command reads Parquet"},
	{Module + "/internal/dataset/xlsx", []string{"internal/dataset/files"}, true, "only the import command reads workbooks"},
	{Module + "/internal/dataframe/parquet", []string{"internal/cli/...", "bench/compare"}, true, "only commands write Parquet: a node links none of it"},
	{"github.com/parquet-go/parquet-go/...", []string{"internal/dataframe/parquet", "internal/dataset/parquetfile"}, true, "one room writes Parquet, and one reads it"},
	{"github.com/apache/arrow-go/...", nil, true, "tests judge by it what internal/dataframe writes without it"},
	{"github.com/xuri/excelize/...", nil, true, "it is the second implementation in the tests of internal/dataset/xlsx"},
	{"github.com/spf13/cobra/doc", []string{"internal/manpages"}, false, "only the whole product writes man pages"},
	{Module + "/internal/manpages", []string{"cmd/kamaitachi/..."}, true, "only the whole product writes man pages"},
	{"github.com/jedib0t/go-pretty/...", []string{"internal/table"}, false, "one room prints tables"},
	{"github.com/peterh/liner", []string{"internal/shell"}, false, "one room edits lines"},
	{"github.com/agnivade/levenshtein", []string{"internal/closest"}, false, "one room compares words"},
	{"modernc.org/sqlite/...", []string{"internal/dataset/sqlitedb/..."}, false, "only the import command reads SQLite"},
	{"github.com/ulikunitz/xz/...", []string{"internal/dataset/files"}, false, "only the import command unpacks files of others"},
	{"golang.org/x/text/encoding/...", []string{"internal/dataset/files"}, false, "only the import command reads other encodings than UTF-8"},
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

// imports returns the imports of a file that a room, guard or floor forbids.
func imports(s *Source) []Fault {
	var faults []Fault
	for _, spec := range s.Syntax.Imports {
		target, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			continue // the parser has refused it
		}
		if why := forbidden(s, target); why != "" {
			faults = append(faults, Fault{s.Path, s.line(spec.Pos()), fmt.Sprintf("imports %s: %s", target, why)})
		}
	}
	return faults
}

// taggedRooms may be imported everywhere, since they have next to nothing in builds without their
// tags.
var taggedRooms = []string{"internal/crashpoint", "internal/invariants", "internal/wallclock"}

// forbidden returns why the file may not import target, and "" if it may.
func forbidden(s *Source, target string) string {
	for _, g := range guards {
		inside := matches(strings.TrimPrefix(g.target, Module+"/"), s.Dir())
		if matches(g.target, target) && !inside && !matchesAny(g.from, s.Dir()) && !(g.tests && s.Test()) {
			return g.why
		}
	}
	ours, isOurs := strings.CutPrefix(target, Module+"/")
	if s.Test() || !isOurs || slices.Contains(taggedRooms, ours) {
		return ""
	}
	for _, r := range rooms {
		if matches(r.dir, s.Dir()) && !matches(r.dir, ours) && !matchesAny(r.only, ours) {
			return r.why
		}
	}
	return above(s.Dir(), ours)
}
