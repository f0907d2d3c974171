package compat

import (
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const module = "github.com/kamaitachi/kamaitachi"

// documented are the packages that the user docs show.
var documented = []string{"client", "client/etcdv3", "client/oteltrace", "embedding", "gateway", "httpcompat", "protocol", "server"}

// loadDocumented returns the types of the documented packages.
func loadDocumented(t *testing.T) (packages []*types.Package) {
	t.Helper()
	list := exec.Command("go", "list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}")
	for _, dir := range documented {
		list.Args = append(list.Args, module+"/"+dir)
		// Listing the directory makes go test repeat the test after the package has changed.
		_, err := os.ReadDir(filepath.Join("../../..", dir))
		check(t, err)
	}
	exports := map[string]string{}
	for line := range strings.Lines(output(t, list)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[path])
	})
	for _, dir := range documented {
		p, err := imports.Import(module + "/" + dir)
		check(t, err)
		packages = append(packages, p)
	}
	return packages
}

// ours reports whether a package belongs to this module.
func ours(p *types.Package) bool { return p != nil && strings.HasPrefix(p.Path()+"/", module+"/") }

// isPublic reports whether other modules may import a package of this one.
func isPublic(path string) bool { return !strings.Contains(path+"/", "/internal/") }

func typeCheck(t *testing.T, imports types.Importer, path, source string) *types.Package {
	t.Helper()
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, path, source, parser.SkipObjectResolution)
	check(t, err)
	config := types.Config{Importer: imports, IgnoreFuncBodies: true}
	p, err := config.Check(path, set, []*ast.File{file}, nil)
	check(t, err)
	return p
}

// packageMap imports packages that have been checked already.
type packageMap map[string]*types.Package

func (p packageMap) Import(path string) (*types.Package, error) { return p[path], nil }
