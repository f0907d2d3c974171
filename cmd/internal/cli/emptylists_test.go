package cli

import (
	"strings"
	"testing"
)

func TestAnEmptyListInAFlagNeverSelectsAll(t *testing.T) {
	addr := " -addr " + openMarket(t).Addr().String()
	for _, line := range []string{"screen -columns profit", "query period -ids profit", "query snapshot -ids profit"} {
		status, out, errs := run(t, nil, strings.Fields(line+" -o csv -subjects="+addr)...)
		if status != 0 || strings.Contains(out, "33:") {
			t.Errorf("%s: status %d:\n%s%s", line, status, out, errs)
		}
	}
	for _, line := range []string{"export -subjects=", "export -report-type=,", "export -ids=", "check -subjects="} {
		expectRun(t, line+addr, 2, "the list is empty")
	}
	expectRun(t, "delete -yes -table finance -type="+addr, 0, "nothing to do")
	expectRun(t, "delete -yes -table finance -from 2020"+addr, 0, "deleted 3 reports")
}
