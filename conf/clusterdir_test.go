package conf_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/kamaitachi/kamaitachi/conf"
)

func TestAnExistingDirectoryWinsOnlyOverTheFilesOfACluster(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"master", "other"} {
		if err := os.MkdirAll(filepath.Join(dir, "data", name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		inFile string
		set    []string
		want   string
	}{
		{"./data/master.db", nil, "./data/master"},
		{"./data/slave1.db", nil, "./data/slave1.db"},
		{"./data/other.db", nil, "./data/other.db"},
		{"./data/master.db", []string{"server.data_dir=./data/master.db"}, "./data/master.db"},
	} {
		config, err := conf.Parse([]byte("[server]\ndata_dir = "+c.inFile), "node.ini", conf.LoadOptions{Set: c.set, WorkDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		if config.Server.DataDir != c.want {
			t.Errorf("%+v: got %s", c, config.Server.DataDir)
		}
	}
}
