package bench

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// poller drives connections from one thread. It waits for all of them at once, and when replies
// have arrived on one it reads them with one system call and writes as many new requests with
// another. Nothing is allocated and no goroutine is woken meanwhile. A goroutine for each
// connection would cost a timer and two switches more for each read: the servers, which share the
// machine, would lack that time, and where the load generator has one core that core would be the
// limit.
type poller struct {
	run    *run
	epoll  int
	conns  []*clientConn
	left   int // connections that have not finished
	record *record
	start  time.Time
	buf    []byte
	events [256]unix.EpollEvent

	burst int           // of an open loop: requests that a connection sends at a time
	step  time.Duration // from one burst to the next, which another connection sends; 0 = a closed loop
	sent  int64         // bursts
	over  bool          // all requests were sent
	turn  int           // index of the connection that sends next, unless one is idle
	idle  []*clientConn // of a sequential dialect: they wait for no reply
	due   []*clientConn // have requests that are due
}

// clientConn is a connection of a poller.
type clientConn struct {
	*worker
	poller *poller
	index  int32 // among those of the poller
	fd     int
	part   []byte // of a reply whose rest has not arrived
	rest   int    // bytes to skip of a reply whose beginning was read
	size   int    // of that reply, with its id and whether it has data
	id     uint64
	ok     bool
	unsent []byte // requests that the system has not taken yet
	armed  bool   // the poller waits until the system takes more
	due    int    // requests that are to be sent now, and that its source still has
	ended  bool
}

// poll gives the connections to pollers, as many as there are processors; an open loop has one,
// which keeps the time.
func (r *run) poll() (work func(start time.Time) error, end func(), err error) {
	n := min(runtime.GOMAXPROCS(0), len(r.workers))
	if r.load.Rate > 0 {
		n = 1
	}
	pollers := make([]*poller, 0, n)
	end = func() {
		for _, p := range pollers {
			p.close()
		}
	}
	for i := range n {
		p, err := r.newPoller()
		if err == nil {
			pollers = append(pollers, p)
			err = p.enroll(r.workers[i*len(r.workers)/n : (i+1)*len(r.workers)/n])
		}
		if err != nil {
			end()
			return nil, nil, fmt.Errorf("poll the connections: %w", err)
		}
	}
	return func(start time.Time) error {
		var wg sync.WaitGroup
		for _, p := range pollers {
			wg.Go(func() { p.drive(start) })
		}
		wg.Wait()
		return r.failure()
	}, end, nil
}

func (r *run) newPoller() (*poller, error) {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return &poller{run: r, epoll: epoll, record: r.newRecord(), buf: make([]byte, readBuffer)}, nil
}

// enroll takes connections over from the runtime, which would wait for them too.
func (p *poller) enroll(workers []*worker) error {
	for i, w := range workers {
		w.record = p.record
		raw, err := w.conn.(syscall.Conn).SyscallConn()
		if err != nil {
			return err
		}
		c := &clientConn{worker: w, poller: p, index: int32(i), fd: -1}
		if fault := raw.Control(func(fd uintptr) { c.fd, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) }); fault != nil || err != nil {
			return errors.Join(fault, err)
		}
		p.conns = append(p.conns, c)
		c.rests()
		w.conn.Close()
		if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, c.fd, &unix.EpollEvent{Events: unix.EPOLLIN, Fd: c.index}); err != nil {
			return err
		}
	}
	p.left = len(p.conns)
	return nil
}

func (p *poller) close() {
	for _, c := range p.conns {
		c.hangUp()
	}
	unix.Close(p.epoll)
}

// drive sends until the load is over, and returns after the last reply.
func (p *poller) drive(start time.Time) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	p.start = start
	if load := p.run.load; load.Rate > 0 {
		p.burst = max(1, load.Burst)
		p.step = max(1, time.Duration(float64(time.Second)*float64(p.burst)/load.Rate))
		defer punctual(load.Priority)()
		p.sendDue()
	} else {
		for _, c := range p.conns {
			c.next(load.Pipeline)
		}
	}
	heard := start // when something arrived last
	for p.left > 0 {
		n, err := p.wait(p.pause())
		if err != nil {
			p.failAll(fmt.Errorf("wait for replies: %w", err))
			return
		}
		for i := range p.events[:n] {
			p.serve(&p.events[i])
		}
		if n > 0 {
			heard = time.Now()
		} else if time.Since(heard) > replyWait {
			p.failAll(fmt.Errorf("no reply within %v", replyWait))
			return
		}
		if p.step > 0 {
			p.sendDue()
		}
	}
}

// wait waits until a connection is ready, or for a while.
func (p *poller) wait(d time.Duration) (int, error) {
	t := unix.NsecToTimespec(int64(d))
	n, _, errno := unix.Syscall6(unix.SYS_EPOLL_PWAIT2, uintptr(p.epoll), uintptr(unsafe.Pointer(&p.events)), uintptr(len(p.events)),
		uintptr(unsafe.Pointer(&t)), 0, 0)
	if errno == unix.EINTR {
		return 0, nil
	}
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// serve deals with what has happened on a connection.
func (p *poller) serve(e *unix.EpollEvent) {
	c := p.conns[e.Fd]
	if c.ended {
		return
	}
	if e.Events&unix.EPOLLOUT != 0 {
		c.flush()
	}
	if e.Events&^unix.EPOLLOUT == 0 {
		return
	}
	n, err := c.read()
	switch {
	case err != nil:
		c.end(fmt.Errorf("%d requests in flight: %w", c.inFlight, err))
	case p.step == 0:
		c.next(n)
	case c.inFlight > 0:
	case p.over:
		c.end(nil)
	case n > 0:
		c.rests()
	}
}

// failAll ends all connections.
func (p *poller) failAll(err error) {
	for _, c := range p.conns {
		if !c.ended {
			c.end(err)
		}
	}
}

// next sends n requests, and ends the connection if there are no more and none is in flight.
func (c *clientConn) next(n int) {
	if err := c.send(c, n, c.poller.start); err != nil {
		c.end(err)
	} else if c.inFlight == 0 {
		c.end(nil)
	}
}

// end ends a connection. A failure stops all others.
func (c *clientConn) end(err error) {
	if c.ended {
		return
	}
	c.ended = true
	c.poller.left--
	if err != nil {
		c.fail(err)
	}
	c.hangUp()
}

// hangUp closes the connection, once.
func (c *clientConn) hangUp() {
	if c.fd >= 0 {
		unix.Close(c.fd)
		c.fd = -1
	}
}

// Write gives requests to the system, and keeps what it does not take.
func (c *clientConn) Write(requests []byte) (int, error) {
	size := len(requests)
	if len(c.unsent) == 0 {
		n, err := c.write(requests)
		if err != nil {
			return 0, err
		}
		requests = requests[n:]
	}
	c.unsent = append(c.unsent, requests...)
	return size, c.arm()
}

// write returns how many bytes the system takes now.
func (c *clientConn) write(b []byte) (int, error) {
	n, err := unix.Write(c.fd, b)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EINTR) {
		return 0, nil
	}
	return max(n, 0), err
}

// flush writes what was kept.
func (c *clientConn) flush() {
	n, err := c.write(c.unsent)
	if err == nil {
		c.unsent = append(c.unsent[:0], c.unsent[n:]...)
		err = c.arm()
	}
	if err != nil {
		c.end(err)
	}
}

// arm makes the poller wait for room to write exactly as long as there is something to be written.
func (c *clientConn) arm() error {
	if c.armed == (len(c.unsent) > 0) {
		return nil
	}
	c.armed = !c.armed
	e := unix.EpollEvent{Events: unix.EPOLLIN, Fd: c.index}
	if c.armed {
		e.Events |= unix.EPOLLOUT
	}
	return unix.EpollCtl(c.poller.epoll, unix.EPOLL_CTL_MOD, c.fd, &e)
}
