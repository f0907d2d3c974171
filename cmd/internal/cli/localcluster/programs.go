package localcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kamaitachi/kamaitachi/conf"
)

// The legacy server's manual finds and stops processes by the names master, slave and gateway. In a
// checkout, which has those programs in bin, the members therefore run them.

// roleProgram returns the path of the checkout's program for a mode, or "" if there is none.
func (c *Cluster) roleProgram(mode conf.Mode) string {
	bin, err := filepath.EvalSymlinks(c.path("bin"))
	own, ownErr := filepath.EvalSymlinks(filepath.Dir(c.o.Program))
	if err != nil || ownErr != nil || bin != own {
		return ""
	}
	path := filepath.Join(bin, string(mode)+filepath.Ext(c.o.Program))
	if _, err := os.Stat(path); err != nil {
		return ""
	}
	return path
}

// programs returns the paths of all programs that a member may run.
func (c *Cluster) programs() []string {
	all := []string{c.o.Program}
	for _, mode := range []conf.Mode{conf.Master, conf.Slave, conf.Gateway} {
		if path := c.roleProgram(mode); path != "" {
			all = append(all, path)
		}
	}
	return all
}

// hasMarket reports whether the cluster has or gets the generated market, as with the start
// scripts. Any other cluster may be empty, and only kamaitachi can load the sample into it.
func (c *Cluster) hasMarket() bool {
	_, err := os.Stat(c.path("data", "loaded"))
	return c.o.Market || err == nil
}

// command returns the command that starts the member.
func (m *member) command() *exec.Cmd {
	if m.config != nil && m.c.hasMarket() {
		switch program := m.c.roleProgram(m.config.Server.Mode); {
		case program == "":
		case versionOf(program) == versionOf(m.c.o.Program):
			return exec.Command(program, m.args()[1:]...) // without the subcommand
		default:
			m.c.say("%s runs as kamaitachi, because %s is of another version; make build updates all programs", m.name, program)
		}
	}
	return exec.Command(m.c.o.Program, m.args()...)
}

// versionOf returns the version that a program prints after its name, or "" if it does not run.
func versionOf(program string) string {
	out, _ := exec.Command(program, "-version").Output()
	_, version, _ := strings.Cut(string(out), " ")
	return version
}
