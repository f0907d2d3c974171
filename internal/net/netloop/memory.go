package netloop

import (
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/net/bufpool"
)

// Memory is what the clients of a process can make grow, at whatever port: requests, replies that
// they have not read, prepared queries, connections with TLS, what their requests are computed in,
// and the buffers that wait for the next large message. It is safe for concurrent use. Without a
// bound it is nil.
type Memory struct {
	most int64
	used atomic.Int64
}

// Shares of Memory, in percent.
const (
	shedFrom   = 80 // from here on the connections that take most are closed
	refuseFrom = 95 // from here on nothing is accepted that takes more
)

// NewMemory returns a bound of so many bytes.
func NewMemory(bytes int64) *Memory { return &Memory{most: bytes} }

// Add counts memory that a client takes, or with a negative number gives back.
func (m *Memory) Add(bytes int64) {
	if m != nil {
		m.used.Add(bytes)
	}
}

// Size returns the bound in bytes, or 0 if there is none.
func (m *Memory) Size() int64 {
	if m == nil {
		return 0
	}
	return m.most
}

// Used returns how many bytes are taken.
func (m *Memory) Used() int64 {
	if m == nil {
		return 0
	}
	return m.used.Load() + bufpool.Held()
}

// Room returns the *LimitError of a client that would take so many bytes more, or nil.
func (m *Memory) Room(more int) error {
	if m == nil {
		return nil
	}
	most := m.most * refuseFrom / 100
	if m.Used()+int64(more) <= most {
		return nil
	}
	if int64(more) > most {
		return &LimitError{LimitAlone, more, int(most)}
	}
	bufpool.Release()
	if m.Used()+int64(more) <= most {
		return nil
	}
	return &LimitError{LimitMemory, int(m.Used()), int(m.most)}
}

// over returns how many bytes must be given back.
func (m *Memory) over() int64 {
	if m == nil {
		return 0
	}
	over := m.Used() - m.most*shedFrom/100
	if over > 0 {
		bufpool.Release() // before any connection has to go
		over = m.Used() - m.most*shedFrom/100
	}
	return over
}
