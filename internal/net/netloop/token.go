package netloop

// Token is the share of a request that is answered later in the limits of its connection and of the
// server.
type Token struct {
	c        *Conn // nil once it was released
	requests int   // more than one after Join
	size     int   // of the requests, in bytes
}

// Admit returns a token for a request of size bytes that is answered later, or the *LimitError of
// the limit that it reaches. Leaving the reply releases the token. Admit is called on the
// connection's loop, before Serve returns Taken.
func (c *Conn) Admit(size int) (Token, error) {
	s := c.s
	if err := s.full(c, size); err != nil {
		return Token{}, err
	}
	admitted := &c.loop.admitted
	admitted.requests++
	admitted.size += size
	if s.o.Ordered || !s.o.Limits.negligible(admitted) {
		c.countAdmitted()
	}
	return Token{c, 1, size}, nil
}

// uncounted has the requests that a loop has admitted of the connection that it serves, and that
// are not yet in the counters which all loops share. It adds them at the end of the connection's
// frames (Conn.cut), since each counter costs a locked instruction on a cache line that another
// processor had last. A token may be released before; the counters are too low until then.
type uncounted struct{ requests, size int }

// negligible reports whether other loops may overlook requests: these take less than a thousandth
// of each limit that the loops share.
func (l *Limits) negligible(u *uncounted) bool {
	const share = 1000
	within := func(n, limit int) bool { return limit <= 0 || n*share < limit }
	return within(u.requests, l.MaxInFlightTotal) && within(u.size, l.MaxInFlightBytes) && u.size < freeInput
}

// countAdmitted adds the uncounted requests of the loop, which are the connection's, to the
// counters.
func (c *Conn) countAdmitted() {
	if u := &c.loop.admitted; u.requests > 0 {
		c.s.handed.Add(uint64(u.requests))
		c.countInFlight(u.requests, u.size)
		*u = uncounted{}
	}
}

// countInFlight adds requests and their bytes to those in flight.
func (c *Conn) countInFlight(requests, size int) {
	c.s.inFlightBytes.Add(int64(size))
	c.s.o.Limits.Memory.Add(int64(size))
	c.inFlight.Add(int32(requests))
	c.s.inFlight.Add(int64(requests))
}

// full returns the limit that does not allow a request of size bytes, or nil.
func (s *Server) full(c *Conn, size int) error {
	l, u := &s.o.Limits, &c.loop.admitted
	own, all, bytes := int(c.inFlight.Load())+u.requests, int(s.inFlight.Load())+u.requests, int(s.inFlightBytes.Load())+u.size
	switch {
	case l.MaxInFlight > 0 && own >= l.MaxInFlight:
		return &LimitError{LimitInFlight, own, l.MaxInFlight}
	case l.MaxInFlightTotal > 0 && all >= l.MaxInFlightTotal:
		return &LimitError{LimitInFlightTotal, all, l.MaxInFlightTotal}
	case l.MaxInFlightBytes > 0 && bytes+size > l.MaxInFlightBytes:
		return &LimitError{LimitInFlightBytes, bytes, l.MaxInFlightBytes}
	}
	return nil
}

// Congested returns an error if the peer reads too slowly for further replies.
func (c *Conn) Congested() error {
	most := c.s.o.Limits.MaxQueuedBytes
	if n := c.queued.Load(); most > 0 && n > int64(most/2) {
		return &LimitError{LimitQueuedBytes, int(n), most / 2}
	}
	return nil
}

// Crowded returns an error if the replies of all connections leave no room for more bytes.
func (s *Server) Crowded(more int) error {
	most := s.o.Limits.MaxQueuedTotal
	if n := s.queued.Load(); most > 0 && n+int64(more) > int64(most) {
		if more > most {
			return &LimitError{LimitAlone, more, most}
		}
		return &LimitError{LimitQueuedTotal, int(n), most}
	}
	return s.o.Limits.Memory.Room(more)
}

// Release returns the token to the limits. Further calls do nothing. A request that is never
// answered must be released too. The token is released before the loop can write the reply, so that
// a client that has its reply can send its next request. The reply is counted as queued before
// that, so that a drain sees either the request or the reply.
func (t *Token) Release() {
	c := t.c
	if c == nil {
		return
	}
	c.countInFlight(-t.requests, -t.size)
	*t = Token{}
}

// Released reports whether the token has no share any more.
func (t *Token) Released() bool { return t.c == nil }

// Join moves the share of another token of the same connection into t, so that both are released at
// once. Releasing the other one does nothing afterwards.
func (t *Token) Join(other *Token) {
	if other.c != nil {
		t.c, t.requests, t.size = other.c, t.requests+other.requests, t.size+other.size
		*other = Token{}
	}
}

// Split undoes a Join: it moves the share of one request of size bytes into a token of its own.
func (t *Token) Split(size int) Token {
	one := Token{t.c, 1, size}
	if t.requests, t.size = t.requests-1, t.size-size; t.requests == 0 {
		*t = Token{}
	}
	return one
}
