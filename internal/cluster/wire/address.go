package wire

import (
	"fmt"
	"net"

	"github.com/kamaitachi/kamaitachi/internal/net/sockets"
)

// Resolve returns the TCP address of host:port; localhost means both loopback addresses. It returns
// ErrInsecure for an address beyond loopback unless insecure is set.
func Resolve(address string, insecure bool) (addr sockets.Address, err error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return addr, fmt.Errorf("%w: Listen is %q, must be host:port: %w", ErrOptions, address, err)
	}
	addr, err = sockets.Resolve(address)
	if err != nil {
		return addr, fmt.Errorf("%w: Listen is %q: %w", ErrOptions, address, err)
	}
	if !insecure && !addr.IP.IsLoopback() {
		where := host
		if where == "" {
			where = "every interface"
		}
		return addr, fmt.Errorf("%w: %q is %s; listen on 127.0.0.1, set users_file in [auth], or set `insecure = true` in [server] if "+
			"everyone who can reach the port may read and write", ErrInsecure, address, where)
	}
	return addr, nil
}
