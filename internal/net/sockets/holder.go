package sockets

import (
	"bufio"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// Holder returns the id of the process that listens at an address, host:port. It returns 0 if there
// is none, or if the system does not say: only Linux does, and only of processes that the user may
// look at.
func Holder(addr string) int {
	host, port, err := net.SplitHostPort(addr)
	if err != nil {
		return 0
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return 0
	}
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		if inode := listening(file, net.ParseIP(host), number); inode != "" {
			if pid := ownerOf("socket:[" + inode + "]"); pid != 0 {
				return pid
			}
		}
	}
	return 0
}

// listening returns the inode of the socket that listens at a port, from a socket table of Linux
// (proc_net_tcp(5)). A nil ip matches any address.
func listening(file string, ip net.IP, port int) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	const localAddress, state, inode, listen = 1, 3, 9, "0A"
	suffix := fmt.Sprintf(":%04X", port)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if len(words) <= inode || words[state] != listen {
			continue
		}
		if bound, ok := strings.CutSuffix(words[localAddress], suffix); ok && overlaps(bound, ip) {
			return words[inode]
		}
	}
	return ""
}

// overlaps reports whether an address of the table, which has 32-bit words in the machine's byte
// order, conflicts with ip.
func overlaps(digits string, ip net.IP) bool {
	raw, _ := hex.DecodeString(digits) // the kernel wrote them
	var bound net.IP
	for ; len(raw) >= 4; raw = raw[4:] {
		bound = binary.NativeEndian.AppendUint32(bound, binary.BigEndian.Uint32(raw))
	}
	return ip == nil || ip.IsUnspecified() || bound.IsUnspecified() || bound.Equal(ip)
}

// ownerOf returns the id of the process that has a file open, or 0.
func ownerOf(target string) int {
	files, err := filepath.Glob("/proc/[0-9]*/fd/*")
	if err != nil {
		return 0
	}
	for _, file := range files {
		if to, err := os.Readlink(file); err == nil && to == target {
			pid, err := strconv.Atoi(strings.Split(file, "/")[2])
			if err == nil {
				return pid
			}
		}
	}
	return 0
}
