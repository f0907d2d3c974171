package e2e_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestOlderNodesRejectAdjustedFiltersAndTagDates(t *testing.T) {
	if *oldProgram == "" {
		t.Skip("needs the program of an older version; run make upgrade")
	}
	t.Parallel()
	c, old := startWithOldFollower(t)
	sdk, err := client.Connect(t.Context(), client.Options{Addresses: []string{old.Native}})
	if err != nil {
		t.Fatal(err)
	}
	defer sdk.Close()
	for option, err := range map[string]error{
		"adjusted period": sdk.Period(t.Context(), &protocol.Period{Subjects: []string{"a"}, Adjusted: true}, new(protocol.Result)),
		"adjusted recent": sdk.Recent(t.Context(), &protocol.Recent{Subjects: []string{"a"}, Adjusted: true}, new(protocol.Result)),
		"filters":         sdk.Screen(t.Context(), &protocol.Screen{Filters: []protocol.ScreenFilter{{Column: "name", Contains: "a"}}}, new(protocol.ScreenResult)),
	} {
		if !errors.Is(err, protocol.ErrUnsupported) {
			t.Errorf("%s: %v", option, err)
		}
	}
	define := []string{"catalog", "define", "-addr", c.Master().Native, `wait = days(report_date, date(tag("earnings")))`}
	if status, _, errs := run(t, define...); status != 1 || !strings.Contains(errs, "too old") || !strings.Contains(errs, "the date of a tag") {
		t.Errorf("status %d: %s", status, errs)
	}

	old.Stop()
	old.Program, old.Args = "", nil
	old.Start()
	c.AwaitReady()
	must(t, define...)
}
