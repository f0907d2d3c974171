package bench

// source returns the encoded requests of one connection: new ones without end, or a few over and
// over.
type source struct {
	maker   *maker
	dialect Dialect
	repeat  [][]byte // encoded once; nil = every request is new
	first   uint64   // of repeat, with which the connection begins
	next    uint64   // id of the next request
	encoded          // in advance, with the ids from next on
	taken   int      // number of requests taken from ready
	out     []byte   // output of batch
}

// encoded is requests, one behind the other.
type encoded struct {
	ready []byte
	ends  []int // of each request in ready
}

// Memory holds the requests that are encoded in advance, for one run after the other. The zero
// value is ready for use.
//
// Without it each run leaves them as garbage, hundreds of megabytes where requests are long. Go
// gives that back to the system during the next run, for 1 ms in every 100, and an open loop with
// one core then has a p99 of over 1 ms whatever the server does.
type Memory struct {
	conns []encoded
}

// of returns the memory of so many connections.
func (m *Memory) of(conns int) []encoded {
	m.conns = append(m.conns, make([]encoded, max(0, conns-len(m.conns)))...)
	return m.conns[:conns]
}

func newSource(l *Load, d Dialect) *source {
	if l.Repeat > 0 {
		return &source{dialect: d, repeat: repeated(l, d)}
	}
	return &source{dialect: d, maker: newMaker(l.Scenario, l.Market, l.Seed, l.Deck)}
}

// repeated returns the requests that a load sends over and over, which connections to one address
// can share.
func repeated(l *Load, d Dialect) [][]byte {
	m := newMaker(l.Scenario, l.Market, l.Seed, &Deck{}) // the same requests on every connection
	requests := make([][]byte, l.Repeat)
	for i := range requests {
		requests[i] = d.AppendRequest(nil, 0, m.next())
	}
	return requests
}

// prepare encodes the next n requests in the memory of e.
func (s *source) prepare(n int, e *encoded) {
	if s.repeat != nil {
		return
	}
	e.ready, e.ends = e.ready[:0], e.ends[:0]
	for id := range uint64(n) {
		e.ready = s.dialect.AppendRequest(e.ready, s.next+id, s.maker.next())
		e.ends = append(e.ends, len(e.ready))
	}
	s.encoded = *e
}

// batch returns the next n requests. They are valid until the next call.
func (s *source) batch(n int) []byte {
	if s.taken+n <= len(s.ends) {
		return s.take(n)
	}
	s.out = s.out[:0]
	for range n {
		s.out, _ = s.append(s.out)
	}
	return s.out
}

// take returns the next n of the requests that are ready.
func (s *source) take(n int) []byte {
	start := 0
	if s.taken > 0 {
		start = s.ends[s.taken-1]
	}
	s.taken += n
	s.next += uint64(n)
	return s.ready[start:s.ends[s.taken-1]]
}

// append appends the next request and returns its id.
func (s *source) append(dst []byte) ([]byte, uint64) {
	if s.taken < len(s.ends) {
		dst = append(dst, s.take(1)...)
		return dst, s.next - 1
	}
	id := s.next
	s.next++
	if s.repeat == nil {
		return s.dialect.AppendRequest(dst, id, s.maker.next()), id
	}
	start := len(dst)
	dst = append(dst, s.repeat[(s.first+id)%uint64(len(s.repeat))]...)
	s.dialect.SetID(dst[start:], id)
	return dst, id
}
