//go:build unix

package localcluster

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// detach runs a process in a session of its own, so that it outlives this process and its terminal.
// It also keeps it from inheriting the descriptors that this process inherited, which os/exec does
// not close: a daemon would hold a calling script's pipes and locks for as long as it runs.
func detach(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	last := highestDescriptor()
	for fd := syscall.Stderr + 1; fd <= last; fd++ {
		syscall.CloseOnExec(fd)
	}
}

// highestDescriptor returns an upper bound of the open file descriptors. /dev/fd is missing or
// incomplete on some systems, so the bound always covers the usual limit of a shell.
func highestDescriptor() int {
	highest := 1023
	entries, _ := os.ReadDir("/dev/fd")
	for _, e := range entries {
		if fd, err := strconv.Atoi(e.Name()); err == nil {
			highest = max(highest, fd)
		}
	}
	return highest
}

// commandLine returns the command line of a process, or "" if it has ended or is a zombie.
func commandLine(pid int) string {
	if _, err := os.Stat("/proc/self"); err == nil {
		text, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cmdline"))
		if err != nil {
			return ""
		}
		return string(bytes.ReplaceAll(bytes.TrimRight(text, "\x00"), []byte{0}, []byte{' '}))
	}
	text, err := exec.Command("ps", "-ww", "-p", strconv.Itoa(pid), "-o", "args=").Output()
	if err != nil {
		return ""
	}
	return strings.TrimSpace(string(text))
}

// processes returns the command lines of all processes that this user may see, by id.
func processes([]string) map[int]string {
	all := map[int]string{}
	if entries, err := os.ReadDir("/proc"); err == nil {
		for _, e := range entries {
			if pid, err := strconv.Atoi(e.Name()); err == nil {
				all[pid] = commandLine(pid)
			}
		}
		return all
	}
	text, err := exec.Command("ps", "-axww", "-o", "pid=,args=").Output()
	if err != nil {
		return all
	}
	for line := range strings.Lines(string(text)) {
		number, args, _ := strings.Cut(strings.TrimSpace(line), " ")
		if pid, err := strconv.Atoi(number); err == nil {
			all[pid] = strings.TrimSpace(args)
		}
	}
	return all
}
