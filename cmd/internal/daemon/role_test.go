package daemon

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func TestRoleAcceptsTheFlagsOfTheManual(t *testing.T) {
	served := 0
	role := Role{Name: "master", Builtin: conf.MasterFile, Mode: conf.Master, Check: CheckShared,
		Serve: func(_ context.Context, r *Running, _ command.Streams) error {
			if served++; r.Conf().Server.DataDir != "/tmp/elsewhere" {
				t.Errorf("the data directory is %q", r.Conf().Server.DataDir)
			}
			return nil
		}}
	for _, c := range []struct {
		args   string
		status int
		out    string // is in what it prints; "" = nothing may be
		errs   string
	}{
		{"-version", 0, "master 1.2.3\n", ""},
		{"--version", 0, "master 1.2.3\n", ""},
		{"-check-config", 0, "the configuration is valid", ""},
		{"-print-config -set server.port=8181", 0, "port = 8181", ""},
		{"-print-config --set=server.port=8181", 0, "port = 8181", ""},
		{"-h", 0, "\nexamples:\n  master\n", ""},
		{"-db /tmp/elsewhere", 0, "", ""},
		{"-confg x", 2, "", "did you mean -config?"},
		{"extra", 2, "", `unexpected argument "extra"`},
		{"-config none.ini", 1, "", "none.ini"},
	} {
		t.Chdir(t.TempDir()) // where there is no conf/
		var out, errs bytes.Buffer
		status := role.Main(strings.Fields(c.args), command.Streams{In: strings.NewReader(""), Out: &out, Err: &errs, Version: "1.2.3"})
		if status != c.status || !strings.Contains(out.String(), c.out) || c.out == "" && out.Len() > 0 || !strings.Contains(errs.String(), c.errs) {
			t.Errorf("%s: status %d, %q, %q; want %d, %q, %q", c.args, status, out.String(), errs.String(), c.status, c.out, c.errs)
		}
	}
	if served != 1 {
		t.Errorf("it served %d times", served)
	}
}

func TestTheCheckWarnsOfAMisspeltVariable(t *testing.T) {
	t.Chdir(t.TempDir())
	role := Role{Name: "master", Builtin: conf.MasterFile, Mode: conf.Master, Check: CheckShared}
	var out, errs bytes.Buffer
	streams := command.Streams{In: strings.NewReader(""), Out: &out, Err: &errs, Env: []string{"KAMAITACHI_AUHT_USERS_FILE=users"}}
	status := role.Main([]string{"-check-config"}, streams)
	if status != 0 || !strings.Contains(errs.String(), "did you mean KAMAITACHI_AUTH_USERS_FILE?") {
		t.Errorf("status %d: %s", status, errs.String())
	}
}
