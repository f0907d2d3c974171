package netloop

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// peerState reports whether a connection is reset, and whether its peer has stopped sending while
// there is room to write.
func peerState(c net.Conn) (reset, ended bool) {
	socket, ok := c.(syscall.Conn)
	if !ok {
		return false, false
	}
	const both = unix.POLLRDHUP | unix.POLLOUT
	polled := []unix.PollFd{{Events: both}}
	raw, err := socket.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) {
			polled[0].Fd = int32(fd)
			_, _ = unix.Poll(polled, 0) // after an error there are no events, and the next call tries again
		})
	}
	return err != nil || polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0, polled[0].Revents&both == both
}
