package e2e_test

import (
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
)

// The writes of the previous release wait neither for a member that is down, nor for a hold.
func TestANewClusterHasEveryFeatureWithANodeDown(t *testing.T) {
	t.Parallel()
	release := string(upgradehold.Previous)
	c := clustertest.New(t, clustertest.Options{Args: []string{"-set", "cluster.hold_release=" + release}})
	c.StartEtcd()
	c.StartAll()
	c.AwaitReady()
	c.Slaves()[0].Kill()
	addr := c.Master().Native
	importRows(t, undoFirst, "-addr", addr)
	wantOutput(t, 0, undoneText, "import", "-addr", addr, "-yes", "-undo", importRows(t, undoSecond, "-addr", addr))
	must(t, "catalog", "define", "-addr", addr, "-table", "finance", `wait = days(report_date, date(tag("earnings")))`)
	must(t, "catalog", "set", "-addr", addr, "-table", "finance", "-market-zone", "Asia/Shanghai")
	if _, out, errs := run(t, "status", "-addr", addr); !strings.Contains(out, "is held at release "+release) {
		t.Errorf("the status lacks the hold:\n%s%s", out, errs)
	}
}
