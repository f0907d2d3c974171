package main

import (
	"path"
	"slices"
	"strings"
)

// Tests that import programRunner build and run program, which they do not import.
const (
	programRunner = "internal/test/clustertest"
	program       = "cmd/kamaitachi"
)

// goPackage has the fields of go list that the selection needs.
type goPackage struct {
	ImportPath                         string
	Imports, TestImports, XTestImports []string
	EmbedFiles                         []string
}

// module is the import graph of the repository's main module.
type module struct {
	name     string
	packages []goPackage
}

// importPaths is a set of packages.
type importPaths map[string]bool

func (i importPaths) hasAny(paths []string) bool {
	return slices.ContainsFunc(paths, func(p string) bool { return i[p] })
}

// affectedBy returns the lines for the changed packages and for their importers.
func (m *module) affectedBy(files []string) (lines []string) {
	changed := importPaths{}
	rebuilt := importPaths{}
	for _, file := range files {
		for _, owner := range m.embedders(file) {
			changed[owner] = true
			rebuilt[owner] = true
		}
		owner := m.owner(file)
		changed[owner] = true
		if mayBeLinked(file) {
			rebuilt[owner] = true
		}
	}
	m.addImporters(rebuilt)

	newDependencies := slices.Contains(files, "go.mod") || slices.Contains(files, "go.sum")
	for _, p := range m.packages {
		dir := "." + strings.TrimPrefix(p.ImportPath, m.name)
		switch {
		case changed[p.ImportPath]:
			lines = append(lines, "changed "+dir)
		case newDependencies, rebuilt[p.ImportPath], rebuilt.hasAny(p.TestImports), rebuilt.hasAny(p.XTestImports):
			lines = append(lines, "importer "+dir)
		}
	}
	return lines
}

// embedders returns the packages that embed a file.
func (m *module) embedders(file string) (owners []string) {
	for _, p := range m.packages {
		name, isInside := strings.CutPrefix(path.Join(m.name, file), p.ImportPath+"/")
		if isInside && slices.Contains(p.EmbedFiles, name) {
			owners = append(owners, p.ImportPath)
		}
	}
	return owners
}

// owner returns the import path of the package to which a file belongs. For Go source, that is its
// directory even if the package was deleted, so that the remaining importers are found. Any other
// file belongs to the nearest package above it.
func (m *module) owner(file string) string {
	dir := path.Dir(path.Join(m.name, file))
	if path.Ext(file) == ".go" && !isTestData(file) {
		return dir
	}
	for dir != m.name && !slices.ContainsFunc(m.packages, func(p goPackage) bool { return p.ImportPath == dir }) {
		dir = path.Dir(dir)
	}
	return dir
}

func isTestData(file string) bool { return strings.Contains("/"+file, "/testdata/") }

// mayBeLinked reports whether a file can affect the importers of its package. That includes files
// of unknown kinds, because go list no longer names an embedded file that was deleted.
func mayBeLinked(file string) bool {
	return !strings.HasSuffix(file, "_test.go") && !isTestData(file) && path.Ext(file) != ".md"
}

// addImporters adds the packages whose source depends on the set, directly or indirectly.
func (m *module) addImporters(set importPaths) {
	for grown := true; grown; {
		grown = false
		for _, p := range m.packages {
			runsProgram := p.ImportPath == path.Join(m.name, programRunner) && set[path.Join(m.name, program)]
			if !set[p.ImportPath] && (runsProgram || set.hasAny(p.Imports)) {
				set[p.ImportPath] = true
				grown = true
			}
		}
	}
}

// lintersOf returns the lines for the linters of other languages than Go.
func lintersOf(files []string) (lines []string) {
	for _, file := range files {
		switch path.Ext(file) {
		case ".py":
			lines = append(lines, "linter lint-python")
		case ".js", ".jsx", ".mjs", ".ts", ".tsx":
			if strings.HasPrefix(file, "console/") {
				lines = append(lines, "linter lint-console")
			} else if strings.HasPrefix(file, "clients/typescript/") || strings.HasPrefix(file, "examples/screener/") {
				lines = append(lines, "linter lint-typescript")
			}
		}
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
