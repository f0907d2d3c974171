// Package client is the Go SDK of Kamaitachi.
//
//	c, err := client.Open(client.Options{Addresses: []string{"10.0.0.1:7080"}})
//	...
//	defer c.Close()
//	type stock struct {
//		Subject   string
//		NetProfit *float64 // nil if it is missing
//	}
//	stocks, err := client.Fetch[stock](ctx, c, &protocol.Screen{Where: "operating_income > 1e9"})
//
// Scan and Collect read any result into structs, and PutStructs writes structs. Where speed
// matters, read a result in place:
//
//	var r protocol.Result // reuse it: a warm read allocates next to nothing
//	err = c.Snapshot(ctx, &protocol.Snapshot{...}, &r)
//	for row := range client.Rows(&r) { ... }
//
// A Client is safe for concurrent use; share one. Open does not wait for a node: the first call
// does, within its deadline. Requests and answers are types of package protocol.
//
// Reads go to a healthy node, and to another one when it fails. Writes go to the master and take
// effect once, however often they are sent. A client reads its own writes. AnyAge, AtLeast,
// Linearizable and Via change one call. The deadline of the context travels with the request; a
// call without one gets Timeouts.Request.
//
// Watch follows a screen or ranking, and yields the rows that entered, left, moved or changed. It
// survives the failure of a node.
//
// Every failed call returns an *Error. errors.Is finds what a node refused (protocol.ErrNotFound
// and its siblings), a deadline (context.DeadlineExceeded), and ErrUnreachable whatever the way in
// which no node could be reached. Error.Uncertain says whether a failed write may have taken
// effect.
//
// Addresses kamas://host:port, or Options.TLS, encrypt the connections; Options.Credentials say who
// asks.
//
// Options.OnRequest is told of every call, for metrics. Package oteltrace makes traces of
// OpenTelemetry, which go on in gateways and nodes. Package etcdv3 finds the nodes of a cluster in
// etcd. The programs in examples/ show all of this at work.
package client
