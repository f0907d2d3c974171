// Package client is the Go SDK of Kamaitachi. Open one [Client], and share it among goroutines.
// Requests are types of package protocol, and rows are structs whose fields name the columns:
//
//	c, err := client.Open(client.Options{Addresses: []string{"10.0.0.1:7080"}})
//	defer c.Close()
//	type stock struct {
//		Subject   string
//		NetProfit *float64 // nil if it is missing
//	}
//
// To rank, call [Fetch] with a snapshot:
//
//	top, err := client.Fetch[stock](ctx, c, &protocol.Snapshot{Topic: "us_listed",
//		Ranking: protocol.Ranking{Field: "net_profit", Limit: 20}})
//
// To screen, call [FetchResult], which also returns the total and the notices:
//
//	screen := &protocol.Screen{Where: "net_profit > 1e9", Limit: 20,
//		Columns: []protocol.ScreenColumn{{Of: "net_profit"}}}
//	found, err := client.FetchResult[stock](ctx, c, screen)
//
// To page, call [Client.Page] with the cursor that the previous page has returned, or first with
// "". All pages show the same data:
//
//	var page protocol.ScreenResult
//	cursor, err = c.Page(ctx, screen, cursor, &page)
//	rows, err := client.Collect[stock](&page)
//
// To watch, range over [Client.Watch], which survives the failure of a node:
//
//	for event, err := range c.Watch(ctx, screen) {
//		rows, err := client.Collect[stock](event.Page)
//	}
//
// To write, call [PutStructs]:
//
//	type report struct {
//		Subject    string
//		ReportDate time.Time
//		NetProfit  float64
//	}
//	index, err := client.PutStructs(ctx, c, "finance", []report{{"us:AAPL", day, 2e10}})
//
// Most applications need no other call. Fetch, FetchResult and PutStructs take the interfaces
// [Reader] and [Writer], so a test can pass a fake.
//
// # Other calls
//
// The other methods of Client each send one operation of the protocol: for research, such as
// [Client.Backtest] and [Client.Panel], for the catalog and subjects, and for administration. A
// program that does not know its columns in advance reads a result without structs:
//
//	var r protocol.Result // Reuse it: a warm read then allocates next to nothing.
//	err = c.Query(ctx, query, &r)
//	for row := range client.Rows(&r) { ... }
//
// # Nodes and consistency
//
// Open does not wait for a node: the first call does, within its deadline. Reads go to a healthy
// node, and to another one when it fails. Writes go to the master and take effect once, however
// often they are sent. A client reads its own writes. [AnyAge], [AtLeast], [Linearizable] and [Via]
// change one call. The deadline of the context travels with the request; a call without one gets
// Timeouts.Request.
//
// # Errors
//
// Every failed call returns an *[Error]. errors.Is finds what a node refused (protocol.ErrNotFound,
// protocol.ErrUnknownIndicator and their siblings), a deadline (context.DeadlineExceeded), and
// [ErrUnreachable] whatever the way in which no node could be reached. [Error.Uncertain] says
// whether a failed write may have taken effect.
//
// # Security and monitoring
//
// Addresses kamas://host:port, or Options.TLS, encrypt the connections; Options.Credentials say who
// asks.
//
// Options.OnRequest is told of every call, for metrics. Package oteltrace makes traces of
// OpenTelemetry, which go on in gateways and nodes. Package etcdv3 finds the nodes of a cluster in
// etcd. The programs in examples/ show all of this at work.
package client
