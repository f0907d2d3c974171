package replica

import "net"

// Advertise returns the address to tell others, given the wanted address and the address listened
// at. Port 0 in wanted is replaced by the real port; if wanted is empty, it returns listening.
func Advertise(wanted, listening string) (string, error) {
	if wanted == "" {
		return listening, nil
	}
	host, port, err := net.SplitHostPort(wanted)
	if err != nil || port != "0" {
		return wanted, err
	}
	_, port, err = net.SplitHostPort(listening)
	return net.JoinHostPort(host, port), err
}
