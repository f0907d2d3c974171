// Command crosscheck type-checks the module and its tests for other systems:
//
//	go run ./internal/test/crosscheck windows/amd64 darwin/arm64
//
// It finds what breaks a build there, such as a system call that only Linux has. Unlike go vet it
// compiles nothing and skips the function bodies of dependencies, so it is fast enough for every CI
// run.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	log.SetFlags(0)
	for _, system := range os.Args[1:] {
		if err := check(".", system); err != nil {
			log.Fatalf("%s:\n%v", system, err)
		}
		log.Printf("%s: no type errors", system)
	}
}

// listed is a package as go list describes it. A package that is built again for a test has the
// test's name in brackets after its path.
type listed struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	DepOnly         bool
}

// list returns the packages of the module in dir and all that they import, dependencies first.
func list(dir, goos, goarch string) ([]listed, error) {
	cmd := exec.Command("go", "list", "-deps", "-test", "-json=ImportPath,Dir,GoFiles,ImportMap,DepOnly", "./...")
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var all []listed
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listed
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		if !strings.HasSuffix(p.ImportPath, ".test") { // a test's generated main package
			all = append(all, p)
		}
	}
	return all, nil
}

type importer func(path string) (*types.Package, error)

func (i importer) Import(path string) (*types.Package, error) { return i(path) }

// check returns the type errors of the module in dir for a system, written as GOOS/GOARCH.
func check(dir, system string) error {
	goos, goarch, _ := strings.Cut(system, "/")
	packages, err := list(dir, goos, goarch)
	if err != nil {
		return err
	}
	var errs []error
	set, checked := token.NewFileSet(), map[string]*types.Package{"unsafe": types.Unsafe}
	for _, p := range packages {
		if checked[p.ImportPath] != nil {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			f, err := parser.ParseFile(set, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			files = append(files, f)
		}
		config := types.Config{
			IgnoreFuncBodies: p.DepOnly,
			Sizes:            types.SizesFor("gc", goarch),
			Error:            func(err error) { errs = append(errs, err) },
			Importer: importer(func(path string) (*types.Package, error) {
				if mapped, ok := p.ImportMap[path]; ok {
					path = mapped
				}
				return checked[path], nil
			}),
		}
		path, _, _ := strings.Cut(p.ImportPath, " ")
		checked[p.ImportPath], _ = config.Check(path, set, files, nil) // Error has collected them
	}
	return errors.Join(errs...)
}
