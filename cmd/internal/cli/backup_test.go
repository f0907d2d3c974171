package cli

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine"
	"github.com/kamaitachi/kamaitachi/server/state"
	"github.com/kamaitachi/kamaitachi/server/store"
)

func TestBackupOverwritesNothing(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String()}
	path := filepath.Join(t.TempDir(), "monday.kama")
	if status, _, err := run(t, env, "backup", path); status != 0 {
		t.Fatalf("status %d, %s", status, err)
	}
	status, _, err := run(t, env, "backup", path)
	if want := path + ": the destination is not empty: choose another name"; status != 1 || !strings.Contains(err, want) {
		t.Errorf("status %d, %s, want %s", status, err, want)
	}
	if status, out, err := run(t, env, "verify", path); status != 0 || !strings.Contains(out, "problems  0") {
		t.Errorf("the first backup is no more whole: status %d, %s%s", status, out, err)
	}
}

func TestABackupOfAMemberWithoutItsLogMustBeAskedFor(t *testing.T) {
	addr := openMarket(t).Addr().String()
	t.Chdir(t.TempDir())
	expectRun(t, "backup whole.kama -addr "+addr, 0)
	expectRun(t, "restore -db member whole.kama", 0)
	st, err := state.Open("member", store.Options{}, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(st.SetMember(), st.Close()); err != nil {
		t.Fatal(err)
	}
	before, _ := filepath.Glob("*")
	status, _, errs := run(t, nil, "backup", "-db", "member", "rest.kama")
	if status != 1 || !strings.Contains(errs, "-allow-missing-writes: the log is missing") {
		t.Errorf("status %d, %s", status, errs)
	}
	if after, _ := filepath.Glob("*"); len(after) != len(before) {
		t.Errorf("the failed backup has left %q", after)
	}
	expectRun(t, "backup -db member rest.kama -allow-missing-writes", 0, "3 reports")
}

func TestBackupRejectsWrongSchedules(t *testing.T) {
	env := []string{addrVariable + "=" + openMarket(t).Addr().String(), "KAMAITACHI_CHECKPOINT_ENDPOINT=http://127.0.0.1:1",
		"KAMAITACHI_CHECKPOINT_REGION=r", "KAMAITACHI_CHECKPOINT_ACCESS_KEY=a", "KAMAITACHI_CHECKPOINT_SECRET_KEY=s3cret"}
	t.Chdir(t.TempDir())
	for args, want := range map[string]string{
		"backup -keep 0 d":                       "at least 1",
		"backup -every 1h d":                     "requires -keep",
		"backup -keep 1 -db data d":              "running cluster",
		"backup -keep 1 -allow-missing-writes d": "running cluster",
		"backup -keep 1 -list d":                 "takes no backup",
		"backup -keep 1 unmounted/d":             "no such file",
		"backup -keep 1 gs://bucket/p":           "invalid location",
		"backup -keep 1 s3://a:s3cret@bucket":    "without credentials",
		"backup s3://bucket":                     "expected an object",
		"verify s3://bucket/p/":                  "expected an object",
	} {
		if status, _, err := run(t, env, strings.Fields(args)...); status == 0 || !strings.Contains(err, want) || strings.Contains(err, "s3cret") {
			t.Errorf("%s: status %d, %s", args, status, err)
		}
	}
	if left, _ := filepath.Glob("*"); len(left) > 0 {
		t.Errorf("%q were created", left)
	}
}

func TestOnlyAKeptBackupOfTheClusterSetsItsTime(t *testing.T) {
	n, dir := openMarket(t), t.TempDir()
	addr := n.Addr().String()
	recorded := func() bool { return strings.Contains(mustRun(t, "status", "-addr", addr), "backup   verified 2") }
	status, _ := n.Cluster(t.Context())
	for _, q := range []protocol.Backup{{Verified: "another"}, {Verified: status.ClusterID, End: true}} {
		if _, err := n.Backup(t.Context(), &q, &protocol.BackupPart{}); !errors.Is(err, protocol.ErrBadRequest) {
			t.Errorf("%+v: %v", q, err)
		}
	}
	if mustRun(t, "backup", "-addr", addr, dir+"/single.kama"); recorded() {
		t.Error("the time is set without a verified backup")
	}
	if mustRun(t, "backup", "-addr", addr, "-keep", "1", dir); !recorded() {
		t.Error("the time is not set")
	}
	if status, _, err := run(t, nil, "verify", dir); status != 1 || !strings.Contains(err, "the newest, kamaitachi-000001-") {
		t.Errorf("a destination in place of a backup: status %d, %s", status, err)
	}
}
