package conf

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// ClusterDirSuffix ends the data directories of a local cluster, so that removing data/*.db resets
// the cluster, as in the legacy server's manual.
const ClusterDirSuffix = ".db"

// clusterDataDir matches the values of data_dir in the files of a local cluster.
var clusterDataDir = regexp.MustCompile(`^\./data/(master|slave\d+)\.db$`)

// ClusterDir returns the directory that a member of a local cluster uses in place of dir, which
// ends in ClusterDirSuffix: the same name without the suffix if that directory exists, and
// otherwise dir. A relative dir is looked up in workDir; "" = the working directory.
func ClusterDir(workDir, dir string) string {
	plain := strings.TrimSuffix(dir, ClusterDirSuffix)
	if info, err := os.Stat(filepath.Join(workDir, plain)); err == nil && info.IsDir() {
		return plain
	}
	return dir
}

// keepClusterDir applies ClusterDir to the data_dir of a file. Flags and the environment are taken
// literally.
func (c *Config) keepClusterDir(workDir string) {
	if clusterDataDir.MatchString(c.Server.DataDir) {
		c.Server.DataDir = ClusterDir(workDir, c.Server.DataDir)
	}
}
