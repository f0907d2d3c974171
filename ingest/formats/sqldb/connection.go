package sqldb

import (
	"context"
	"errors"
	"sync"
	"time"
)

// closeTimeout limits the clean end of a query.
const closeTimeout = time.Second

var errClosed = errors.New("the result is closed")

// connection is the connection of one query, which any goroutine may close. It ends the query and
// its transaction cleanly if it can. Otherwise MySQL logs an aborted connection, PostgreSQL counts
// a rollback, and a pooler discards its own connection to the server.
type connection struct {
	cancel func() // interrupts the driver
	commit func() error
	hangUp func()

	mutex   sync.Mutex               // the drivers' connections have no lock
	next    func() ([][]byte, error) // nil = no result is pending
	started bool                     // the caller may be using the buffers of a row
	closed  bool
}

// newConnection returns a connection without a result, and the context of its driver.
func newConnection(ctx context.Context) (context.Context, *connection) {
	ctx, cancel := context.WithCancel(ctx)
	stopMeter := startMeter(ctx)
	return ctx, &connection{cancel: func() {
		stopMeter()
		cancel()
	}}
}

// fetch is Rows.fetch.
func (c *connection) fetch() ([][]byte, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.next == nil {
		return nil, errClosed
	}
	return c.advance()
}

func (c *connection) advance() ([][]byte, error) {
	values, err := c.next()
	if c.started = true; err != nil {
		c.next = nil
	}
	return values, err
}

// close is Rows.close. It abandons a result that has further rows. Nothing was written, so no
// failure matters.
func (c *connection) close() error {
	if !c.mutex.TryLock() {
		c.cancel()
		c.mutex.Lock()
	}
	defer c.mutex.Unlock()
	if c.closed {
		return nil
	}
	defer c.cancel()
	defer time.AfterFunc(closeTimeout, c.cancel).Stop()
	if c.next != nil && !c.started { // a caller that needs only the columns leaves the end unread
		_, _ = c.advance()
	}
	if c.next == nil {
		_ = c.commit()
	}
	c.hangUp()
	c.next, c.closed = nil, true
	return nil
}
