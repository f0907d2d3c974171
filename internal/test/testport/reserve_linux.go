package testport

import (
	"errors"
	"syscall"
)

// reserve binds a socket that never listens. Linux then chooses its port neither for port 0 nor for
// a connection, but lets a listener name it, since both have SO_REUSEADDR (socket(7)).
func reserve(t T) (port int, err error) {
	if port, err = bind(t, syscall.AF_INET6, &syscall.SockaddrInet6{}); errors.Is(err, syscall.EAFNOSUPPORT) {
		return bind(t, syscall.AF_INET, &syscall.SockaddrInet4{})
	}
	return port, err
}

func bind(t T, family int, all syscall.Sockaddr) (port int, err error) {
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	t.Cleanup(func() { _ = syscall.Close(fd) }) // nothing was written
	if err := errors.Join(syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1), syscall.Bind(fd, all)); err != nil {
		return 0, err
	}
	bound, err := syscall.Getsockname(fd)
	switch a := bound.(type) {
	case *syscall.SockaddrInet4:
		port = a.Port
	case *syscall.SockaddrInet6:
		port = a.Port
	}
	return port, err
}
