package lint

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeKubectl serves the files statefulset and pods. An eviction is rejected with the file denial if
// that is not empty; otherwise the pod returns at once, ready and with the new revision.
const fakeKubectl = `#!/bin/sh
cd "$(dirname "$0")"
[ "$1" = --context=test ] || exit 2
case $* in
*"get statefulset"*) cat statefulset ;;
*"get pods"*) cat pods ;;
*/eviction*)
	if [ -s denial ]; then cat denial >&2; exit 1; fi
	pod=$(sed 's/.*"name":"\([^"]*\)".*/\1/')
	printf '%s ' "$pod" >>evicted
	sed "s/^$pod|.*/$pod|new|True|/" pods >next && mv next pods ;;
*) exit 2 ;;
esac
`

func TestUpdateReplacesAPodOnlyWhileTheOthersAreReady(t *testing.T) {
	const (
		settled = "2|2|3|3|new"
		old     = "k-0|old|True| k-1|old|True| k-2|old|True|"
		done    = "all nodes run the current revision"
	)
	for name, c := range map[string]struct{ statefulset, pods, denial, evicted, output string }{
		"all are ready":           {settled, old, "", "k-2 k-1 k-0 ", done},
		"nothing changed":         {"2|2|3|3|old", old, "", "", done},
		"an old pod is unready":   {settled, "k-0|old|False| k-1|old|True| k-2|old|True|", "", "k-0 k-2 k-1 ", done},
		"a new pod is unready":    {settled, "k-0|old|True| k-1|old|True| k-2|new||", "", "", "not ready: k-2"},
		"two pods are unready":    {settled, "k-0|old|False| k-1|old|True| k-2|new|False|", "", "", "not ready: k-0 k-2"},
		"a pod is terminating":    {settled, "k-0|old|True|2026-01-01T00:00:00Z k-1|old|True| k-2|old|True|", "", "", "not ready: k-0"},
		"a pod is missing":        {settled, "k-1|old|True| k-2|old|True|", "", "", "2 of 3 pods exist"},
		"a pod just became ready": {"2|2|3|2|new", old, "", "", "minReadySeconds"},
		"the controller lags":     {"2|1|3|3|old", old, "", "", "has not seen the change"},
		"the budget is used up":   {settled, old, "Cannot evict pod", "", "without progress: Cannot evict pod"},
	} {
		dir := t.TempDir()
		for file, text := range map[string]string{
			"kubectl": fakeKubectl, "statefulset": c.statefulset, "pods": strings.ReplaceAll(c.pods, " ", "\n") + "\n", "denial": c.denial, "evicted": "",
		} {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		update := exec.Command(manifests+"update.sh", "--context=test")
		update.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "TIMEOUT=0"}
		out, err := update.CombinedOutput()
		evicted, _ := os.ReadFile(filepath.Join(dir, "evicted"))
		if string(evicted) != c.evicted || !strings.Contains(string(out), c.output) || (err == nil) != (c.output == done) {
			t.Errorf("%s: evicted %q, want %q; %v:\n%s", name, evicted, c.evicted, err, out)
		}
	}
}
