package dataset

import (
	"os"
	"path/filepath"

	"github.com/kamaitachi/kamaitachi/conf/maps"
)

// reservedMappings are the built-in mappings that win against a file of the same name. Any other
// name meant a file in release 0.4.0, and still does if that file exists.
const reservedMappings = "akshare-em akshare-sina sec-companyfacts tushare us-filings us-reports"

// IsBuiltInMapping reports whether a name means a built-in mapping, and not a file in a directory.
func IsBuiltInMapping(name, dir string) bool {
	if _, ok := maps.Text(name); !ok || hasWord(reservedMappings, name) {
		return ok
	}
	info, err := os.Stat(filepath.Join(dir, name))
	return err != nil || info.IsDir()
}

// ReadBuiltInMapping is ReadMapping for one of maps.Names, whatever files there are.
func ReadBuiltInMapping(name string, words map[string]string) (*Mapping, error) {
	text, _ := maps.Text(name)
	m, err := parseMapping(text, name, words)
	if err == nil {
		m.builtIn = true
	}
	return m, err
}
