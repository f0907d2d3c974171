package demo

import (
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/kamaitachi/kamaitachi/bench"
	"github.com/kamaitachi/kamaitachi/internal/sys/oserr"
)

// checkPort fails if the port of a flag cannot be opened. Otherwise the demo would start a whole
// cluster first, and the gateway's error would suggest a setting that the demo does not take.
func checkPort(flag string, port int) error {
	if port == 0 {
		return nil
	}
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if oserr.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("port %d is in use; choose another with %s, or omit %[2]s to get a free port", port, flag)
	}
	if err != nil {
		return fmt.Errorf("%s %d: %w", flag, port, err)
	}
	return l.Close()
}

// frontPorts returns the flags that set the ports of the process that clients address.
func (d *demo) frontPorts() []string {
	return []string{"-set", "server.port=" + strconv.Itoa(d.Port), "-set", "server.native_port=" + strconv.Itoa(d.NativePort)}
}

// printConsole prints the URL of the console.
func (d *demo) printConsole() {
	fmt.Fprintf(d.Out, "\nConsole: %s/console/\n", bench.AddressOf(d.front(), "http"))
}
