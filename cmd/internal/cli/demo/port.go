package demo

import (
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/sys/oserr"
)

// checkPort fails if the HTTP port cannot be opened. Otherwise the demo would start a whole cluster
// first, and the gateway's error would suggest a setting that the demo does not take.
func checkPort(port int) error {
	if port == 0 {
		return nil
	}
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if oserr.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("port %d is in use; choose another with -port, or omit -port to get a free port", port)
	}
	if err != nil {
		return fmt.Errorf("-port %d: %w", port, err)
	}
	return l.Close()
}

// frontPort returns the setting of the HTTP port of the process that clients address.
func (d *demo) frontPort() string { return "server.port=" + strconv.Itoa(d.Port) }

// printConsole prints the URL of the console.
func (d *demo) printConsole() {
	fmt.Fprintf(d.Out, "\nConsole: %s/console/\n", bench.AddressOf(d.front(), "http"))
}
