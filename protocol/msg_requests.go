package protocol

// MaxRequests is the maximum length of a RequestList.
const MaxRequests = 1_024

// RequestList is the response to REQUESTS. It lists the requests that were slow or had a large
// response, newest first.
type RequestList struct {
	Requests []NotedRequest `wire:"requests,max=MaxRequests"`
}

// NotedRequest describes a request that was slow or had a large response. Identical requests of one
// user are merged into one entry. Took and Reply are then the maximums, and the other fields
// describe the newest request.
type NotedRequest struct {
	// Node is the address of the node that recorded the request, as host:port, or "gateway".
	Node string `wire:"node"`
	// Protocol is "native" or "http".
	Protocol  string `wire:"protocol"`
	Operation string `wire:"operation"`
	// Table is the table that the request names.
	Table string `wire:"table"`
	// Query is a summary of the request for people.
	Query string `wire:"query"`
	// User is the user who sent the request. It is empty if the node has no users.
	User string `wire:"user"`
	// Client is the client's address, as host:port.
	Client string `wire:"client"`
	// Code is the outcome of the request.
	Code string `wire:"code"`
	// Last is the time at which the request ended, in Unix milliseconds.
	Last int64 `wire:"last"`
	// Times is the number of requests that this entry stands for.
	Times uint64 `wire:"times"`
	// Took is the duration of the request, in microseconds.
	Took uint64 `wire:"took"`
	// Reply is the size of the response, in bytes.
	Reply uint64 `wire:"reply"`
}
