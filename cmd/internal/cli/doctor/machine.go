package doctor

import (
	"os"

	"github.com/dustin/go-humanize"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/procfile"
)

// examineMachine looks at what all programs here share: the clock and the memory.
func examineMachine(s subject, all []*program) {
	switch kept, known := clockIsKept(); {
	case !known:
	case kept:
		s.ok("clock", "synchronised by a time service")
	default:
		s.warn("clock", "run chrony or systemd-timesyncd", "not synchronised by a time service: it will drift from the clocks of other machines")
	}
	total := memory()
	if total == 0 {
		return
	}
	available := size(total) + " of memory"
	if limit := procfile.MemoryLimit(os.Getpid()); limit > 0 && limit < total {
		total, available = limit, "a cgroup limit of "+size(limit)
	}
	var limits, nodes int64
	for _, p := range all {
		limits += p.conf.Memory.Limit
		if p.conf.Memory.Limit == 0 && p.conf.Server.Mode != conf.Gateway {
			nodes++
		}
	}
	switch {
	case limits > total:
		s.warn("memory", "lower [memory] limit, or the system may kill a program when memory runs out",
			"the programs on this machine may use %s in total, but it has %s", size(limits), available)
	case nodes > 0:
		s.ok("memory", "%s; set [memory] limit to bound what a node uses", available)
	case limits > 0:
		s.ok("memory", "%s, of which the programs may use %s", available, size(limits))
	default:
		s.ok("memory", "%s", available)
	}
}

// process looks at the process of a program that runs.
func (p *program) process() {
	if p.pid == 0 {
		return
	}
	if replaced(p.pid) {
		p.warn("version", "restart it", "%s is running an executable that has since been replaced", process(p.pid))
	}
	if bytes := swapped(p.pid); bytes > 0 {
		p.warn("swap", "add memory or lower [memory] limit, then restart the program",
			"%s of %s is swapped out, which slows requests", size(bytes), process(p.pid))
	}
	p.cgroup(procfile.MemoryLimit(p.pid))
}

// cgroup compares [memory] limit with the memory limit of the process's control group; 0 = none. A
// systemd service is in another group than the doctor.
func (p *program) cgroup(limit int64) {
	const cure = "set [memory] limit below it, or raise it (MemoryMax and MemoryHigh of the systemd unit, or the container's limit)"
	switch configured := p.conf.Memory.Limit; {
	case limit == 0:
	case configured > limit:
		p.warn("memory", cure, "its cgroup limit is %s, but [memory] limit is %s", size(limit), size(configured))
	case configured == 0 && p.conf.Server.Mode != conf.Gateway:
		p.warn("memory", cure, "its cgroup limit is %s, and [memory] limit is not set", size(limit))
	default:
		p.ok("memory", "its cgroup limit is %s", size(limit))
	}
}

// size returns a number of bytes for people.
func size(bytes int64) string { return humanize.IBytes(uint64(bytes)) }
