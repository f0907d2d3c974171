package httpcompat

import (
	"errors"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Only a few requests of an end user run at a time. The others wait between authorize and admit, on
// goroutines of their own, and so use nothing of the rate limits, circuit breakers and workers that
// all clients share. The request of a watch ends with its first pages.

// drainWait is how long a request may wait for its turn if the server drains.
const drainWait = time.Second

var (
	errLeftQueue   = statusError{fasthttp.StatusRequestTimeout, "the client has closed its connection"}
	errQueueClosed = protocol.Errorf(protocol.CodeUnavailable, "shutting down; try again")
)

// joinQueue gives the request of an end user its ticket. A cached screen needs none.
func (e *exchange) joinQueue() (err error) {
	if user := e.access.endUser; user != nil && !e.findScreen() {
		e.ticket, err = user.Enqueue()
	}
	return err
}

// awaitTurn waits until an authorized request may run. If it returns false, the response is
// written.
func (e *exchange) awaitTurn() bool {
	if !e.ticket.MustWait() {
		return true
	}
	err := e.ticket.Wait(e.stillWanted)
	e.startClock() // the wait says nothing about the server, so deadlines and latencies exclude it
	if err == nil {
		e.missed = false // an earlier request may have cached the response
		return true
	}
	if errors.Is(err, protocol.ErrUnauthenticated) {
		e.writer.header().Set(fasthttp.HeaderWWWAuthenticate, e.access.challenge())
	}
	e.fail(err)
	return false
}

// stillWanted returns why a waiting request is to leave its queue, or nil.
func (e *exchange) stillWanted() error {
	for range 2 { // the first probe only makes a closed socket reset the connection
		if e.request.Gone() {
			return errLeftQueue
		}
	}
	if e.h.streams.Err() != nil && time.Since(e.request.start) >= drainWait {
		return errQueueClosed
	}
	return nil
}
