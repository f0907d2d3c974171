// Package clusterinit writes the files for each host of a new cluster of fixed peers:
// configuration, secrets, certificates and systemd units, and the files for nginx in front of
// the hosts. It contacts no host.
package clusterinit

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Options describe the cluster.
type Options struct {
	Dir   string   // to create
	Hosts []string // names or IP addresses

	Port, NativePort, ReplicationPort uint16 // the same on all hosts

	Proxy netip.AddrPort // where nginx listens
	App   netip.AddrPort // where nginx reaches the application

	Days   int    // validity of the certificates
	Feeds  string // a file for feed -config; "" = no feeder
	Backup string // s3://BUCKET/PREFIX; "" = a directory on the last host
	// Env is the environment, from which the feeder and the backups get their settings.
	Env []string
}

// The number of hosts. With fewer, the loss of one stops writes.
const minHosts, maxHosts = 3, 9

// maxDays is the validity of the certificate authority.
const maxDays = 3650

var hostName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$`)

// Validate returns an error that names the flag to correct.
func (o *Options) Validate() error {
	if len(o.Hosts) < minHosts || len(o.Hosts) > maxHosts {
		return fmt.Errorf("-hosts: specify %d to %d hosts, such as -hosts a,b,c", minHosts, maxHosts)
	}
	for i, host := range o.Hosts {
		ip, err := netip.ParseAddr(host)
		switch {
		case host == "localhost":
			return errors.New("-hosts: to try a cluster on this machine, specify 127.0.0.1,127.0.0.2,127.0.0.3")
		case err != nil && !hostName.MatchString(strings.ToLower(host)), ip.IsUnspecified(), ip.Zone() != "":
			return fmt.Errorf("-hosts: %q is not a host name or an IP address that others can reach; ports have their own flags", host)
		case slices.ContainsFunc(o.Hosts[:i], func(other string) bool { return strings.EqualFold(other, host) }):
			return fmt.Errorf("-hosts: %s is listed twice", host)
		case ip.IsLoopback() != o.local():
			return errors.New("-hosts: other machines cannot reach a loopback address, so specify only such addresses or none")
		}
	}
	ports := []uint16{o.Port, o.NativePort, o.ReplicationPort}
	slices.Sort(ports)
	switch {
	case ports[0] < 1024 || len(slices.Compact(ports)) < len(ports):
		return errors.New("-port, -native-port and -replication-port must differ and be at least 1024: the services run without privileges")
	case o.Proxy.Port() == 0 || o.App.Port() == 0 || o.Proxy == o.App || o.Proxy.Addr().Zone()+o.App.Addr().Zone() != "":
		return errors.New("-proxy and -app must be different IP addresses with ports, such as 0.0.0.0:443 and 127.0.0.1:3000")
	case o.Days < 1 || o.Days > maxDays:
		return fmt.Errorf("-days %d: want 1 to %d", o.Days, maxDays)
	case o.Backup != "" && !strings.HasPrefix(o.Backup, "s3://"):
		return fmt.Errorf("-backup: want s3://BUCKET/PREFIX; for another disk, omit it and mount the disk at %s", backupDir)
	}
	return nil
}

// local reports whether all nodes run on this machine. Their files are then used in place.
func (o *Options) local() bool {
	ip, err := netip.ParseAddr(o.Hosts[0])
	return err == nil && ip.IsLoopback()
}

// feeders returns the hosts of the feeder and its standby.
func (o *Options) feeders() []string { return o.Hosts[:2] }

// backupHost returns the host that takes the backups.
func (o *Options) backupHost() string { return o.Hosts[len(o.Hosts)-1] }

func address(host string, port uint16) string { return net.JoinHostPort(host, strconv.Itoa(int(port))) }

// addresses returns those of one port on all hosts, separated by commas.
func (o *Options) addresses(scheme string, port uint16) string {
	var all []string
	for _, host := range o.Hosts {
		all = append(all, scheme+address(host, port))
	}
	return strings.Join(all, ",")
}
