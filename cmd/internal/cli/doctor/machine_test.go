package doctor

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
)

func TestMemoryLimitIsComparedWithTheCgroupOfTheProcess(t *testing.T) {
	for _, c := range []struct {
		mode               conf.Mode
		configured, cgroup int64
		level              Level // "" = no finding
	}{
		{conf.Standalone, 0, 0, ""},
		{conf.Standalone, 1 << 30, 2 << 30, OK},
		{conf.Standalone, 3 << 30, 2 << 30, Warning},
		{conf.Standalone, 0, 2 << 30, Warning},
		{conf.Gateway, 0, 2 << 30, OK},
	} {
		var r Report
		p := program{subject: subject{&r, "node"}, conf: conf.Default()}
		p.conf.Server.Mode, p.conf.Memory.Limit = c.mode, c.configured
		p.cgroup(c.cgroup)
		if c.level == "" && len(r.Findings) == 0 {
			continue
		}
		if len(r.Findings) != 1 || r.Findings[0].Level != c.level || !strings.Contains(r.Findings[0].Found, "2.0 GiB") {
			t.Errorf("%+v: %+v", c, r.Findings)
		}
	}
}
