package conf

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReloadChangesLiveKeysAndNamesTheOthers(t *testing.T) {
	c := mustLoad(t, "[server]\nport = 8080\nnative_port = 7080\ndata_dir = a\n[log]\nlevel = info\n[ratelimit]\ndefault = 5", LoadOptions{})
	next := mustLoad(t, "[server]\nport = 8081\nnative_port = 7080\ndata_dir = a\n[log]\nlevel = debug\nfile = a.log\n[ratelimit]\ndefault = 7", LoadOptions{})
	merged, changed, restart := c.Reload(next)
	if merged.Log.Level != LogDebug || merged.Log.File != "a.log" || merged.RateLimit.Default.PerSecond != 7 {
		t.Errorf("live keys are %+v %+v", merged.Log, merged.RateLimit.Default)
	}
	if merged.Server.Port != c.Server.Port || c.Log.Level != LogInfo || c.RateLimit.Default.PerSecond != 5 {
		t.Error("a key that needs a restart, or the configuration that runs, was changed")
	}
	var got []string
	for _, ch := range slices.Concat(changed, restart) {
		got = append(got, ch.String())
	}
	want := []string{"ratelimit.default: 5 -> 7", "log.level: info -> debug", "log.file: nothing -> a.log", "server.port: 8080 -> 8081"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if _, changed, restart = merged.Reload(next); len(changed) != 0 || len(restart) != 1 {
		t.Errorf("the second time %v changed and %v need a restart", changed, restart)
	}
}

func TestEveryKeyIsReloadedOrNamed(t *testing.T) {
	base := Default()
	keys := base.keys()
	for i := range keys {
		next := Default()
		k := &next.keys()[i]
		for _, value := range []string{"true", "false", "7s", "3", "1GiB", "off", "debug", "text", "slave", "a:1", "/x", "127.0.0.2", "1.3", "x", "5", LogJetStream, DiscoveryFixed} {
			if value != k.text() && k.set(value) && k.text() != keys[i].text() {
				break
			}
		}
		merged, changed, restart := base.Reload(next)
		if len(changed)+len(restart) != 1 || (len(changed) == 1) != k.Live {
			t.Errorf("%s: %v changed, %v need a restart", k.id(), changed, restart)
		}
		if got := merged.keys()[i].text(); k.Live && got != k.text() || !k.Live && got != keys[i].text() {
			t.Errorf("%s is %q after it was read again", k.id(), got)
		}
	}
}
