package protocol

import "fmt"

// Op is the number of an operation. The numbers are part of the protocol and never change
// (SPEC.md).
type Op uint8

// The operations; the table below says what each is. A number without a meaning is answered with
// CodeUnsupported.
const (
	OpHello          Op = 1
	OpPing           Op = 2
	OpSnapshot       Op = 3
	OpPeriod         Op = 4
	OpRecent         Op = 5
	OpSelectSnapshot Op = 6
	OpSelectPeriod   Op = 7
	OpGet            Op = 8
	OpSearch         Op = 9
	OpSubjects       Op = 10
	OpTables         Op = 11
	OpStats          Op = 12
	OpResetCounters  Op = 13
	OpImports        Op = 14
	OpValues         Op = 15

	OpPut         Op = 16
	OpDelete      Op = 17
	OpPutSubjects Op = 18
	OpPutTables   Op = 19
	OpRemove      Op = 20
	OpRename      Op = 21
	OpFeed        Op = 22

	OpPrepare Op = 24
	OpExecute Op = 25
	OpForget  Op = 26

	OpScreen   Op = 27
	OpExplain  Op = 28
	OpGroups   Op = 29
	OpBacktest Op = 30

	OpExecuteScreen Op = 31

	OpCluster      Op = 32
	OpWatch        Op = 33
	OpAdmin        Op = 34 // reserved
	OpRemoveMember Op = 35
	OpBackup       Op = 36
	OpRestore      Op = 37
	OpRequests     Op = 38

	OpReturns Op = 39
	OpFeeds   Op = 40
	OpResolve Op = 41
	OpQueries Op = 42
	OpCancel  Op = 43

	OpUnwatch Op = 44
	OpAbort   Op = 45
	OpPage    Op = 46
	OpPanel   Op = 47

	OpShard Op = 48

	// MaxOp is the greatest number that is or may be given to an operation of this version.
	MaxOp Op = 63
)

// Kind says what an operation is about.
type Kind uint8

// The kinds.
const (
	KindReserved Kind = iota // a number without a meaning yet: every node answers CodeUnsupported
	KindSession              // of one connection: its greeting, its prepared queries and its watches
	KindQuery                // a Query, which a Result answers
	KindListing              // reads of another form
	KindWrite                // changes rows, subjects or the catalog through the log
	KindNode                 // about a node or its cluster
)

// Columns says where the names of an answer's columns come from.
type Columns uint8

// The sources.
const (
	ColumnsNone    Columns = iota // the answer has none
	ColumnsAsked                  // the query: View.IDs (docs/internals/spec/semantics.md, rule 7)
	ColumnsOfTable                // the answer, which has all columns of the table (WithIDs)
)

// Dependence says which changes invalidate an answer, and so whether it can be cached.
type Dependence uint8

// The dependences.
const (
	// DependsOnAll: any write may. Such an answer is never kept.
	DependsOnAll Dependence = iota
	// DependsOnScope: changes of the catalog and of the query's Scope. A query about all subjects
	// depends on all.
	DependsOnScope
)

// Route says which node a client asks.
type Route uint8

// The routes.
const (
	RouteAny        Route = iota // the less busy of two
	RouteRing                    // that on the ring behind the first subject of the query's Scope
	RouteMaster                  // the one that orders writes
	RouteConnection              // whoever is at the other end: the operation is of the connection
)

// Cost says where a node answers an operation.
type Cost uint8

// The classes.
const (
	CostFixed     Cost = iota // always on the event loop: it takes next to nothing
	CostEstimated             // on the event loop where the estimate of the decoded request is low, else by a worker
	CostWorker                // always by a worker
	CostWaits                 // in a goroutine of its own, since it waits for the log, a disk or other nodes
)

// Gateway says what a gateway does with an operation.
type Gateway uint8

// What it does.
const (
	GatewayForwards Gateway = iota // passes it to a node as it came, and the reply back
	GatewayAnswers                 // answers it itself, perhaps by asking several nodes
	GatewayRefuses                 // CodeUnsupported: it is for nodes alone
)

// Operation is a row of the table of operations. Server, client, gateway, JSON endpoints, command
// line and documents read it; tests of each compare what it says with what is there
// (CONTRIBUTING.md).
type Operation struct {
	Name    string // as SPEC.md writes it; "" = the number is free
	Kind    Kind
	Request func() Message // returns an empty request; nil = none
	Reply   func() Message // returns an empty answer; nil = none
	Many    bool           // it is answered by several replies (Backtest.Replies)
	Columns Columns
	Depends Dependence
	Route   Route
	Cost    Cost
	Gateway Gateway
	// Roles are those of which a user needs one, where a node or gateway asks for credentials. A
	// peer needs no other.
	Roles Role
	// Early operations show no data of the cluster, so that a node answers them before it has
	// caught up.
	Early bool
	// Prepared queries and screens may be sent once by PREPARE.
	Prepared bool
	Method   string   // of client.Client, that asks it; "" = the SDK does it by itself
	Commands []string // of the command line, that ask it
}

// message returns an empty message.
func message[T any, P interface {
	*T
	Message
}]() Message {
	return P(new(T))
}

// operations is the table, by number.
var operations = [MaxOp + 1]Operation{
	OpHello: {Name: "HELLO", Kind: KindSession, Roles: AllRoles,
		Request: message[Hello], Reply: message[Welcome],
		Route: RouteConnection, Gateway: GatewayAnswers, Early: true},
	OpPing: {Name: "PING", Kind: KindNode, Roles: AllRoles,
		Request: message[Empty], Reply: message[Pong], Gateway: GatewayAnswers, Early: true,
		Method: "Ping"},

	OpSnapshot: {Name: "SNAPSHOT", Kind: KindQuery, Roles: RoleRead,
		Request: message[Snapshot], Reply: message[Result],
		Columns: ColumnsAsked, Depends: DependsOnScope, Cost: CostEstimated, Prepared: true, Method: "Snapshot"},
	OpPeriod: {Name: "PERIOD", Kind: KindQuery, Roles: RoleRead,
		Request: message[Period], Reply: message[Result],
		Columns: ColumnsAsked, Depends: DependsOnScope, Route: RouteRing, Cost: CostEstimated, Prepared: true, Method: "Period"},
	OpRecent: {Name: "RECENT", Kind: KindQuery, Roles: RoleRead,
		Request: message[Recent], Reply: message[Result],
		Columns: ColumnsAsked, Depends: DependsOnScope, Route: RouteRing, Cost: CostEstimated, Prepared: true, Method: "Recent"},
	OpSelectSnapshot: {Name: "SELECT_SNAPSHOT", Kind: KindQuery, Roles: RoleRead,
		Request: message[SelectSnapshot], Reply: message[Result],
		Columns: ColumnsAsked, Depends: DependsOnScope, Cost: CostEstimated, Prepared: true, Method: "SelectSnapshot"},
	OpSelectPeriod: {Name: "SELECT_PERIOD", Kind: KindQuery, Roles: RoleRead,
		Request: message[SelectPeriod], Reply: message[Result],
		Columns: ColumnsAsked, Depends: DependsOnScope, Cost: CostEstimated, Prepared: true, Method: "SelectPeriod"},
	OpGet: {Name: "GET", Kind: KindQuery, Roles: RoleRead,
		Request: message[Get], Reply: message[Result],
		Columns: ColumnsOfTable, Depends: DependsOnScope, Route: RouteRing, Cost: CostEstimated, Method: "Get"},
	OpSearch: {Name: "SEARCH", Kind: KindQuery, Roles: RoleRead,
		Request: message[Search], Reply: message[Result],
		Columns: ColumnsOfTable, Depends: DependsOnScope, Cost: CostWorker, Method: "Search"},

	OpSubjects: {Name: "SUBJECTS", Kind: KindListing, Roles: RoleRead,
		Request: message[ListSubjects], Reply: message[SubjectList],
		Cost: CostEstimated, Method: "Subjects", Commands: []string{"query subjects"}},
	OpTables: {Name: "TABLES", Kind: KindListing, Roles: RoleRead | RoleWrite | RoleAdmin,
		Request: message[Empty], Reply: message[Catalog],
		Cost: CostWorker, Method: "Catalog", Commands: []string{"query tables"}},
	OpValues: {Name: "VALUES", Kind: KindListing, Roles: RoleRead,
		Request: message[ListValues], Reply: message[ValueList],
		Cost: CostWorker, Method: "Values", Commands: []string{"query topics", "query tags"}},
	OpImports: {Name: "IMPORTS", Kind: KindListing, Roles: RoleRead | RoleWrite,
		Request: message[Empty], Reply: message[ImportList],
		Cost: CostWorker, Method: "Imports"},
	OpFeeds: {Name: "FEEDS", Kind: KindListing, Roles: RoleRead | RoleWrite | RoleAdmin | RoleMonitor,
		Request: message[Empty], Reply: message[FeedList],
		Cost: CostWorker, Method: "Feeds"},

	OpScreen: {Name: "SCREEN", Kind: KindListing, Roles: RoleRead,
		Request: message[Screen], Reply: message[ScreenResult],
		Cost: CostEstimated, Prepared: true, Method: "Screen", Commands: []string{"screen"}},
	OpExplain: {Name: "EXPLAIN", Kind: KindListing, Roles: RoleRead,
		Request: message[Explain], Reply: message[Explanation],
		Cost: CostWorker, Method: "Explain", Commands: []string{"explain"}},
	OpBacktest: {Name: "BACKTEST", Kind: KindListing, Roles: RoleRead,
		Request: message[Backtest], Reply: message[ScreenResult], Many: true,
		Cost: CostWorker, Method: "ScreenAtDates", Commands: []string{"screen"}},
	OpGroups: {Name: "GROUPS", Kind: KindListing, Roles: RoleRead,
		Request: message[Groups], Reply: message[GroupList],
		Cost: CostWorker, Method: "Groups", Commands: []string{"groups"}},
	OpPage: {Name: "PAGE", Kind: KindListing, Roles: RoleRead,
		Request: message[Page], Reply: message[PageResult], Cost: CostWorker, Method: "Page"},
	OpResolve: {Name: "RESOLVE", Kind: KindListing, Roles: RoleRead,
		Request: message[Resolve], Reply: message[Resolution], Cost: CostWorker, Method: "ResolveSaved"},
	OpReturns: {Name: "RETURNS", Kind: KindListing, Roles: RoleRead,
		Request: message[Returns], Reply: message[Performance],
		Cost: CostWorker, Method: "Backtest", Commands: []string{"backtest"}},
	OpPanel: {Name: "PANEL", Kind: KindListing, Roles: RoleRead,
		Request: message[Panel], Reply: message[PanelBatch], Many: true,
		Cost: CostWorker, Gateway: GatewayAnswers, Method: "Panel", Commands: []string{"panel"}},

	OpPut: {Name: "PUT", Kind: KindWrite, Roles: RoleWrite,
		Request: message[Put], Reply: message[Empty], Route: RouteMaster, Cost: CostWaits,
		Method: "Put", Commands: []string{"import"}},
	OpDelete: {Name: "DELETE", Kind: KindWrite, Roles: RoleWrite,
		Request: message[Delete], Reply: message[Empty], Route: RouteMaster,
		Cost: CostWaits, Method: "Delete"},
	OpPutSubjects: {Name: "PUT_SUBJECTS", Kind: KindWrite, Roles: RoleWrite,
		Request: message[PutSubjects], Reply: message[Shadowed],
		Route: RouteMaster, Cost: CostWaits, Method: "PutSubjects",
		Commands: []string{"import"}},
	OpPutTables: {Name: "PUT_TABLES", Kind: KindWrite, Roles: RoleAdmin,
		Request: message[PutTables], Reply: message[Empty],
		Route: RouteMaster, Cost: CostWaits, Method: "PutTables",
		Commands: []string{"import", "catalog set"}},
	OpRemove: {Name: "REMOVE", Kind: KindWrite, Roles: RoleWrite | RoleAdmin,
		Request: message[Remove], Reply: message[Removed], Route: RouteMaster,
		Cost: CostWaits, Method: "Remove",
		Commands: []string{"delete", "import"}},
	OpRename: {Name: "RENAME", Kind: KindWrite, Roles: RoleWrite,
		Request: message[Rename], Reply: message[Removed], Route: RouteMaster,
		Cost: CostWaits, Method: "Rename", Commands: []string{"subject rename"}},
	OpFeed: {Name: "FEED", Kind: KindWrite, Roles: RoleWrite,
		Request: message[FeedWrite], Reply: message[Empty], Route: RouteMaster, Cost: CostWaits, Method: "Feed"},

	OpPrepare: {Name: "PREPARE", Kind: KindSession, Roles: RoleRead,
		Request: message[Prepare], Reply: message[Handle], Route: RouteConnection,
		Cost: CostEstimated, Gateway: GatewayAnswers, Method: "Prepare"},
	OpExecute: {Name: "EXECUTE", Kind: KindSession, Roles: RoleRead,
		Request: message[Execute], Reply: message[Result], Columns: ColumnsAsked,
		Route: RouteConnection, Cost: CostEstimated, Gateway: GatewayAnswers},
	OpExecuteScreen: {Name: "EXECUTE_SCREEN", Kind: KindSession, Roles: RoleRead,
		Request: message[ExecuteScreen], Reply: message[ScreenResult], Many: true,
		Route: RouteConnection, Cost: CostEstimated, Gateway: GatewayAnswers},
	OpForget: {Name: "FORGET", Kind: KindSession, Roles: RoleRead,
		Request: message[Handle], Reply: message[Empty], Route: RouteConnection,
		Gateway: GatewayAnswers, Early: true},

	OpWatch: {Name: "WATCH", Kind: KindSession, Roles: RoleRead,
		Request: message[Watch], Reply: message[WatchEvent], Many: true,
		Cost: CostWaits, Gateway: GatewayAnswers, Method: "Watch", Commands: []string{"watch"}},
	OpAbort: {Name: "ABORT", Kind: KindSession, Roles: RoleRead,
		Request: message[Abort], Reply: message[Empty], Route: RouteConnection, Gateway: GatewayAnswers, Early: true},
	OpUnwatch: {Name: "UNWATCH", Kind: KindSession, Roles: RoleRead,
		Request: message[Unwatch], Reply: message[Empty], Route: RouteConnection,
		Gateway: GatewayAnswers, Early: true},

	OpStats: {Name: "STATS", Kind: KindNode, Roles: RoleRead | RoleMonitor,
		Request: message[Empty], Reply: message[StatList], Cost: CostWorker,
		Gateway: GatewayAnswers, Early: true, Method: "Stats"},
	OpRequests: {Name: "REQUESTS", Kind: KindNode, Roles: RoleAdmin,
		Request: message[Empty], Reply: message[RequestList], Cost: CostWorker,
		Gateway: GatewayAnswers, Early: true, Method: "Requests"},
	OpQueries: {Name: "QUERIES", Kind: KindNode, Roles: RoleAdmin,
		Request: message[Empty], Reply: message[LongQueries], Cost: CostWaits, Gateway: GatewayAnswers, Early: true, Method: "LongQueries"},
	OpCancel: {Name: "CANCEL", Kind: KindNode, Roles: RoleAdmin,
		Request: message[Cancel], Reply: message[LongQueries], Cost: CostWaits,
		Gateway: GatewayAnswers, Early: true, Method: "CancelQuery", Commands: []string{"cancel"}},
	OpResetCounters: {Name: "RESET_COUNTERS", Kind: KindNode, Roles: RoleAdmin,
		Request: message[Empty], Reply: message[Empty], Cost: CostWorker,
		Gateway: GatewayAnswers, Early: true, Method: "ResetCounters"},
	OpCluster: {Name: "CLUSTER", Kind: KindNode, Roles: AllRoles,
		Request: message[Empty], Reply: message[ClusterStatus], Cost: CostWorker,
		Early: true, Method: "ClusterStatus", Commands: []string{"status"}},
	OpAdmin: {Name: "ADMIN"},
	OpRemoveMember: {Name: "REMOVE_MEMBER", Kind: KindNode, Roles: RoleAdmin,
		Request: message[RemoveMember], Reply: message[Empty],
		Route: RouteMaster, Cost: CostWaits, Early: true, Method: "RemoveMember", Commands: []string{"member remove"}},
	OpBackup: {Name: "BACKUP", Kind: KindNode, Roles: RoleAdmin | RoleBackup,
		Request: message[Backup], Reply: message[BackupPart], Cost: CostWaits,
		Gateway: GatewayRefuses, Method: "Backup", Commands: []string{"backup"}},
	OpRestore: {Name: "RESTORE", Kind: KindNode, Roles: RoleAdmin,
		Request: message[Restore], Reply: message[RestoreState], Route: RouteMaster,
		Cost: CostWaits, Gateway: GatewayRefuses, Early: true, Method: "Restore", Commands: []string{"restore"}},
	OpShard: {Name: "SHARD", Kind: KindSession, Roles: RolePeer,
		Request: message[ShardCall], Reply: message[ShardReply], Route: RouteConnection, Cost: CostWaits, Gateway: GatewayRefuses},
}

// free is the row of numbers that have none.
var free Operation

// Operation returns the row of the operation in the table. It is not to be changed.
func (o Op) Operation() *Operation {
	if o > MaxOp {
		return &free
	}
	return &operations[o]
}

// Spoken reports whether the operation has a meaning in this version.
func (o *Operation) Spoken() bool { return o.Kind != KindReserved }

// String returns the operation's name as SPEC.md writes it.
func (o Op) String() string {
	if name := o.Operation().Name; name != "" {
		return name
	}
	return fmt.Sprintf("operation %d", uint8(o))
}

// Writes reports whether the operation changes rows, subjects or the catalog.
func (o Op) Writes() bool { return o.Operation().Kind == KindWrite }

// NeedsMaster reports whether only the node that leads carries the operation out.
func (o Op) NeedsMaster() bool { return o.Operation().Route == RouteMaster }

// ShowsRows reports whether the operation reads reports or subjects, so that its response says when
// they are delayed. A watch says so in its events.
func (o Op) ShowsRows() bool {
	switch o {
	case OpTables, OpImports, OpFeeds, OpResolve:
		return false
	case OpExecute, OpExecuteScreen:
		return true
	}
	kind := o.Operation().Kind
	return kind == KindQuery || kind == KindListing
}
