package dataset

import "github.com/kamaitachi/kamaitachi/conf/maps"

// IsBuiltInMapping reports whether a name means a built-in mapping. A file of such a name needs a
// path with a directory, such as ./yahoo.
func IsBuiltInMapping(name string) bool {
	_, ok := maps.Text(name)
	return ok
}
