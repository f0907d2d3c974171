//go:build linux

package fresh_test

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/test/relay"
)

// The ends of links that are not processes of the program.
const (
	clients  = "clients" // this process
	postgres = "postgres"
)

// network has a relay in front of each port, and a link for each pair of processes. TLS hides who
// has connected, so it looks for the socket among the descriptors of the test's processes.
type network struct {
	mutex sync.Mutex
	pids  map[string]int
	links map[[2]string]*relay.Link

	scanning sync.Mutex
	scanned  time.Time // when the last scan began
	owners   map[string]string
}

func newNetwork() *network {
	return &network{pids: map[string]int{}, links: map[[2]string]*relay.Link{}}
}

func (n *network) register(name string, pid int) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.pids[name] = pid
}

func (n *network) link(a, b string) *relay.Link {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	ends := [2]string{min(a, b), max(a, b)}
	if n.links[ends] == nil {
		n.links[ends] = new(relay.Link)
	}
	return n.links[ends]
}

// expose forwards an address to the port of a process, and returns the address.
func (n *network) expose(t *testing.T, name, address, target string) string {
	var abandoned relay.Link // of connections that their process has already closed
	abandoned.Set(relay.Cut)
	return relay.Start(t, address, target, func(c net.Conn) *relay.Link {
		inode, err := callingSocket(c)
		if err != nil {
			t.Errorf("find the caller of %s: %v", name, err)
		}
		if inode == 0 {
			return &abandoned
		}
		return n.link(n.ownerOf(inode), name)
	})
}

// socketQuery is a message of sock_diag(7) that asks for one socket. Reading /proc/net/tcp for each
// connection would take more CPU than the whole cluster.
type socketQuery struct {
	Header                      syscall.NlMsghdr
	Family, Protocol, _, _      uint8
	States                      uint32
	SourcePort, DestinationPort [2]byte
	Source, Destination         [16]byte
	Interface                   uint32
	Cookie                      uint64
}

// callingSocket returns the inode of the other end of a connection; 0 = it is closed.
func callingSocket(c net.Conn) (uint32, error) {
	const byFamily, inodeAt = 20, syscall.NLMSG_HDRLEN + 68
	from, to := c.RemoteAddr().(*net.TCPAddr), c.LocalAddr().(*net.TCPAddr)
	q := socketQuery{Family: syscall.AF_INET, Protocol: syscall.IPPROTO_TCP, Cookie: math.MaxUint64}
	q.Header = syscall.NlMsghdr{Len: uint32(binary.Size(q)), Type: byFamily, Flags: syscall.NLM_F_REQUEST}
	binary.BigEndian.PutUint16(q.SourcePort[:], uint16(from.Port))
	binary.BigEndian.PutUint16(q.DestinationPort[:], uint16(to.Port))
	copy(q.Source[:], from.IP.To4())
	copy(q.Destination[:], to.IP.To4())
	fd, err := syscall.Socket(syscall.AF_NETLINK, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, syscall.NETLINK_INET_DIAG)
	if err != nil {
		return 0, err
	}
	kernel := os.NewFile(uintptr(fd), "sock_diag")
	defer kernel.Close()
	if err := binary.Write(kernel, binary.NativeEndian, q); err != nil {
		return 0, err
	}
	reply := make([]byte, 1024)
	if _, err := kernel.Read(reply); err != nil || binary.NativeEndian.Uint16(reply[4:]) == syscall.NLMSG_ERROR {
		return 0, err
	}
	return binary.NativeEndian.Uint32(reply[inodeAt:]), nil
}

// ownerOf returns the process that has a socket. Callers share a scan, and scans are spaced out,
// or a wave of reconnects would starve the links that are up.
func (n *network) ownerOf(inode uint32) string {
	const scanInterval = 150 * time.Millisecond
	asked := time.Now()
	n.scanning.Lock()
	defer n.scanning.Unlock()
	if n.scanned.Before(asked) {
		time.Sleep(scanInterval - time.Since(n.scanned))
		n.scanned = time.Now()
		n.owners = n.scan()
	}
	return cmp.Or(n.owners[fmt.Sprintf("socket:[%d]", inode)], clients)
}

// scan returns the process of each open file.
func (n *network) scan() map[string]string {
	n.mutex.Lock()
	pids := maps.Clone(n.pids)
	n.mutex.Unlock()
	owners := map[string]string{}
	for name, pid := range pids {
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		descriptors, _ := os.ReadDir(dir) // the process may have ended
		for _, d := range descriptors {
			if file, err := os.Readlink(dir + d.Name()); err == nil {
				owners[file] = name
			}
		}
	}
	return owners
}
