package localcluster_test

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/localcluster"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/sys/shutdown"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

// askGateway sends a request to the gateway of a cluster, and returns the body of the response.
func askGateway(t *testing.T, o localcluster.Options, method, path, body string) string {
	t.Helper()
	c, err := conf.Load(filepath.Join(o.Dir, "conf", "gateway.ini"), conf.LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	_, response := clustertest.Ask(fmt.Sprint("127.0.0.1:", int(c.Server.Port)), method, path, body)
	return response
}

// upWithARow starts a cluster with a gateway, and saves a row.
func upWithARow(t *testing.T) localcluster.Options {
	t.Helper()
	o, _ := newDir(t)
	// The files of the legacy server set no data directory.
	file := filepath.Join(o.Dir, "conf", "slave1.ini")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, file, strings.Replace(string(text), "data_dir = ./data/slave1.db\n", "", 1))
	o.Gateway = true
	if err := open(t, o).Up(t.Context()); err != nil {
		t.Fatal(err)
	}
	if response := askGateway(t, o, http.MethodPost, "/data/v1/save?id=1", `{"id":"a","data":{"1703980800":[1]}}`); !strings.Contains(response, `"code":200`) {
		t.Fatal(response)
	}
	return o
}

func upAndGet(t *testing.T, o localcluster.Options, want string) {
	t.Helper()
	o.Gateway = false
	if err := open(t, o).Up(t.Context()); err != nil {
		t.Fatal(err)
	}
	if response := askGateway(t, o, http.MethodGet, "/data/v1/get/a", ""); !strings.Contains(response, want) {
		t.Errorf("want %s in %s", want, response)
	}
}

// The manual kills only the nodes, so etcd and the gateway still run when it removes the data.
func TestRemovingTheDatabasesResetsTheCluster(t *testing.T) {
	o := upWithARow(t)
	for _, p := range open(t, o).Running() {
		if p.Name == "etcd" || p.Name == "gateway" {
			continue
		}
		if err := shutdown.Kill(p.PID); err != nil {
			t.Fatal(err)
		}
	}
	wait.Until(t, "the nodes have ended", func() bool { return len(open(t, o).Running()) == 2 })
	dirs, err := filepath.Glob(filepath.Join(o.Dir, "data", "*.db"))
	if err != nil || len(dirs) != 3 {
		t.Fatalf("%v: %v", dirs, err)
	}
	for _, dir := range dirs {
		// Windows keeps the files that etcd has open.
		if err := os.RemoveAll(dir); err != nil && runtime.GOOS != "windows" {
			t.Fatal(err)
		}
	}
	upAndGet(t, o, `"code":404`)
}

func TestDirectoriesWithoutTheSuffixWin(t *testing.T) {
	o := upWithARow(t)
	err := open(t, o).Down(t.Context())
	for _, name := range []string{"etcd", "master", "slave1"} {
		dir := filepath.Join(o.Dir, "data", name)
		err = errors.Join(err, os.Rename(dir+".db", dir))
	}
	if err = errors.Join(err, open(t, o).Up(t.Context())); err != nil {
		t.Fatal(err)
	}
	upAndGet(t, o, `"1703980800":[1]`)
	if dirs, _ := filepath.Glob(filepath.Join(o.Dir, "data", "*.db")); len(dirs) > 0 {
		t.Errorf("new directories: %v", dirs)
	}
}
