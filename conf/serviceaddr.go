package conf

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// warnOfServiceAddr warns if connections to service_addr cannot arrive at bind. The legacy server
// listens on all interfaces, so its files have no bind.
//
// Names are not resolved. Two different addresses beyond loopback get no warning, because address
// translation may connect them.
func (c *Config) warnOfServiceAddr() {
	s := &c.Server
	if s.ServiceAddr == "" || s.bindsAll() {
		return
	}
	host := s.Host()
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.Unmap().IsUnspecified() {
		return // such an address names no particular interface
	}
	advertised, bound := loopbackAddresses(host), loopbackAddresses(s.Bind)
	overlap := slices.ContainsFunc(advertised, func(ip netip.Addr) bool { return slices.Contains(bound, ip) })
	if overlap || len(advertised) == 0 && len(bound) == 0 {
		return
	}
	remedy := "set [server] service_addr to an address with the host " + s.Bind
	if len(advertised) == 0 {
		remedy = "to accept connections from other machines, set [server] bind to that host's IP address or to 0.0.0.0, and set " +
			"[auth] users_file and [tls] or, on a trusted network, [server] insecure = true"
	}
	c.Warnings = append(c.Warnings, fmt.Sprintf("service_addr = %s is unreachable, because the program listens only on bind = %s; %s",
		s.ServiceAddr, s.Bind, remedy))
}

// loopbackAddresses returns the loopback addresses that a host stands for. It returns none for any
// other host.
func loopbackAddresses(host string) []netip.Addr {
	if name := strings.TrimSuffix(strings.ToLower(host), "."); name == localhost || strings.HasSuffix(name, "."+localhost) {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.Unmap().IsLoopback() {
		return []netip.Addr{ip.Unmap()}
	}
	return nil
}
