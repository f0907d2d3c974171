// Package console has the files of the page that shows a cluster and its data to people. What they
// are built from is in console/; the built files are committed, so that Go alone builds the
// program.
package console

import (
	"bytes"
	"embed"
	"io/fs"
	"path"
)

//go:embed dist
var dist embed.FS

// Policy is what the page may do, as the header Content-Security-Policy says it: run its own script
// and ask the server that it came from, and nothing else.
const Policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// File is one file of the page.
type File struct {
	Type string // as the header Content-Type says it
	Body []byte
	// Lasting files have a name that changes with their content.
	Lasting bool
}

// Files are the files of the page by name; "" is the page itself.
type Files map[string]File

// New returns the files. If the server has users, the page asks who is there.
func New(users bool) Files {
	files := Files{}
	names, err := fs.Glob(dist, "dist/*")
	for _, name := range names {
		body, readErr := dist.ReadFile(name)
		if readErr != nil {
			err = readErr
		}
		files[path.Base(name)] = File{Type: types[path.Ext(name)], Body: body, Lasting: path.Ext(name) != ".txt"}
	}
	if err != nil {
		return Files{} // embedded files can be read; a page that is not there is a 404
	}
	page := files["index.html"].Body
	delete(files, "index.html")
	if users {
		page = bytes.Replace(page, []byte(`name="users" content="no"`), []byte(`name="users" content="yes"`), 1)
	}
	files[""] = File{Type: types[".html"], Body: page}
	return files
}

// WithNative returns the page with the scheme and the port of the server's native protocol, which
// the commands that it offers for copying need.
func WithNative(page []byte, port string, encrypted bool) []byte {
	scheme := "kama"
	if encrypted {
		scheme = "kamas"
	}
	return bytes.Replace(page, []byte(`name="native" content=""`), []byte(`name="native" content="`+scheme+" "+port+`"`), 1)
}

var types = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".svg":  "image/svg+xml",
	".txt":  "text/plain; charset=utf-8",
}
