//go:build !linux

package netloop

import "net"

// peerState knows nothing: only Linux reports the end of the input without reading it.
func peerState(net.Conn) (reset, ended bool) { return false, false }
