package netloop

// freeInput is how many bytes of a request that has not arrived completely are not counted, so that
// a small request costs no atomic operation.
const freeInput = readBuffer

// hold records how many bytes the connection has received of a request that is not complete. It
// returns the *LimitError of Limits.MaxInputBytes if all connections together have too many.
func (c *Conn) hold(bytes int) error {
	if bytes <= freeInput {
		bytes = 0
	}
	more := bytes - c.held
	if more == 0 {
		return nil
	}
	c.held = bytes
	return c.s.holdMore(more)
}

// holdMore counts input of incomplete requests. Its error is that of hold.
func (s *Server) holdMore(bytes int) error {
	all := int(s.input.Add(int64(bytes)))
	s.o.Limits.Memory.Add(int64(bytes))
	if err := s.o.Limits.Memory.Room(0); bytes > 0 && err != nil {
		return err
	}
	if most := s.o.Limits.MaxInputBytes; bytes > 0 && most > 0 && all > most {
		return &LimitError{LimitInputBytes, all, most}
	}
	return nil
}

// hold counts bytes that the fallback has read of a request. They count until a reply is written.
func (h *handed) hold(bytes int) error {
	all := h.held.Add(int64(bytes))
	err := h.s.holdMore(bytes)
	if h.closed.Load() { // meanwhile
		h.letGo()
	}
	if all <= freeInput {
		return nil
	}
	return err
}

func (h *handed) letGo() { _ = h.s.holdMore(int(-h.held.Swap(0))) } // less is no error

// Write writes a reply, in pieces, so that no system call takes long (maxWrite).
func (h *handed) Write(b []byte) (n int, err error) {
	h.letGo()
	if h.ahead && len(b) > 0 {
		h.ahead, n = false, 1
	}
	for len(b)-n > maxWrite && err == nil {
		var sent int
		sent, err = h.Conn.Write(b[n : n+maxWrite])
		n += sent
	}
	if err != nil {
		return n, err
	}
	sent, err := h.Conn.Write(b[n:])
	return n + sent, err
}
