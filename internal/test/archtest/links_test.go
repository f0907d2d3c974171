package archtest

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// readers are the libraries that read files of others, and the package that all our readers import.
var readers = []string{
	"github.com/parquet-go/parquet-go", "github.com/ulikunitz/xz", "modernc.org/sqlite", Module + "/ingest/dataset",
	"golang.org/x/text/encoding/charmap", "golang.org/x/text/encoding/japanese", "golang.org/x/text/encoding/korean",
	"golang.org/x/text/encoding/simplifiedchinese", "golang.org/x/text/encoding/traditionalchinese",
}

// TestNodesAndGatewaysDoNotLinkReadersOfFiles holds that the programs of one role, and the packages
// that are a node and a gateway, link nothing that reads files of others. The one binary with all
// commands has both: it links the readers for its command import.
func TestNodesAndGatewaysDoNotLinkReadersOfFiles(t *testing.T) {
	linked := func(packages ...string) []string {
		t.Helper()
		var list []string
		for _, p := range packages {
			list = append(list, Module+"/"+p)
		}
		out, err := exec.Command("go", append([]string{"list", "-deps"}, list...)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(out))
	}
	alone := linked("cmd/master", "cmd/slave", "cmd/gateway", "cmd/internal/daemon/noded", "cmd/internal/daemon/gatewayd")
	for _, reader := range readers {
		if slices.Contains(alone, reader) {
			t.Errorf("a node or a gateway links %s", reader)
		}
	}
	whole := linked("cmd/kamaitachi")
	for _, reader := range readers {
		if !slices.Contains(whole, reader) {
			t.Errorf("nothing links %s: is it still the name of a reader?", reader)
		}
	}
}

func TestTheSDKLinksNeitherArrowNorTheCompiler(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", Module+"/client/...").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, large := range []string{"github.com/apache/arrow-go", Module + "/internal/query/expr"} {
		if strings.Contains(string(out), large) {
			t.Errorf("the SDK links %s", large)
		}
	}
}

// go mod tidy records in an application's go.sum the modules that are needed by the tests of each
// package that the application links.
func TestTheTestsOfTheSDKImportNoServer(t *testing.T) {
	list := func(args ...string) []string {
		t.Helper()
		out, err := exec.Command("go", append([]string{"list", "-deps"}, args...)...).Output()
		if err != nil {
			t.Fatal(err)
		}
		return strings.Fields(string(out))
	}
	linked := slices.DeleteFunc(list(Module+"/client", Module+"/client/oteltrace"), func(p string) bool { return !matches(Module+"/...", p) })
	for _, imported := range list(slices.Concat([]string{"-test", Module + "/client/etcdv3"}, linked)...) {
		if matchesAny([]string{Module + "/server/...", Module + "/internal/net/netloop", Module + "/internal/cluster/devetcd"}, imported) {
			t.Errorf("a test of a package that the SDK links imports %s; move the test below client/internal", imported)
		}
	}
}
