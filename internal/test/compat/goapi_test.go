package compat

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"golang.org/x/exp/apidiff"
)

func TestReleaseGoAPI(t *testing.T) {
	t.Parallel()
	imports, public := loadPublic(t, tree(t))
	current := flatten(public)
	typeCheck(t, imports, "flat", current) // never record what cannot be read
	for _, release := range releases(t) {
		guard(t, release, "go", current, func(old, current string) []string { return incompatible(t, imports, old, current) })
	}
}

// loadPublic returns the public packages of a tree, and an importer for their dependencies. It
// reads the export data of the installed compiler, which the build cache usually has already.
func loadPublic(t *testing.T, root string) (types.Importer, []*types.Package) {
	t.Helper()
	list := func(args ...string) []string {
		cmd := exec.Command("go", append([]string{"list"}, args...)...)
		cmd.Dir = root
		return strings.Fields(output(t, cmd))
	}
	paths := list("-f", `{{if and (ne .Name "main") .GoFiles}}{{.ImportPath}}{{end}}`, "./...")
	paths = slices.DeleteFunc(paths, func(path string) bool { return !isPublic(path) })
	exports := map[string]string{}
	cmd := exec.Command("go", append([]string{"list", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, paths...)...)
	cmd.Dir = root
	for line := range strings.Lines(output(t, cmd)) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[path] = file
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if exports[path] == "" {
			return nil, fmt.Errorf("no public package depends on %s any more", path)
		}
		return os.Open(exports[path])
	})
	var public []*types.Package
	for _, path := range paths {
		p, err := imports.Import(path)
		check(t, err)
		public = append(public, p)
	}
	return imports, public
}

// isPublic reports whether other modules may import a package of this one.
func isPublic(path string) bool {
	return !strings.Contains(path+"/", "/internal/") && !strings.HasPrefix(path, module+"/cmd/")
}

// incompatible returns what apidiff finds incompatible between two results of flatten.
func incompatible(t *testing.T, imports types.Importer, old, current string) (found []string) {
	t.Helper()
	for _, c := range apidiff.Changes(typeCheck(t, imports, "flat", old), typeCheck(t, imports, "flat", current)).Changes {
		if !c.Compatible {
			found = append(found, c.Message)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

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

func (p packageMap) Import(path string) (*types.Package, error) {
	if p[path] == nil {
		return nil, fmt.Errorf("no package %s", path)
	}
	return p[path], nil
}

// TestGoAPIChanges edits a small module with one public and one internal package.
func TestGoAPIChanges(t *testing.T) {
	const internal = `package in; type Limits struct{ Max int }; func (*Limits) Check() error; type Unused int`
	const public = `package p; import (in "` + module + `/internal/in"; "iter")
		const Size = 4; const Ratio = 2.0; var Default Options
		type Base struct{ ID int }; type Options struct{ Base; Limits in.Limits; hidden int }
		type Reader interface{ Read() int }
		type Query interface{ query() }; type Get struct{}; func (*Get) query()
		func Open(o Options, names ...string) error; func Rows() iter.Seq[int]; func First[T ~int | ~string](all []T) T { return all[0] }`
	imports := packageMap{}
	imports["iter"] = typeCheck(t, nil, "iter", "package iter; type Seq[V any] func(yield func(V) bool)")
	flat := func(edits ...string) string {
		edit := strings.NewReplacer(edits...).Replace
		path := edit(module + "/internal/in")
		imports[path] = typeCheck(t, imports, path, edit(internal))
		return flatten([]*types.Package{typeCheck(t, imports, module+"/p", edit(public))})
	}
	old := flat()
	for _, c := range []struct {
		name, want string // want is part of the report; "" = compatible
		edits      []string
	}{
		{"additions", "", []string{"hidden int", "New string", "const Size", "func More(); const Size"}},
		{"internal package moved", "", []string{"/internal/in", "/internal/net/out"}},
		{"internal type renamed", "", []string{"in.Limits", "in.Bounds", "type Limits", "type Bounds", "*Limits", "*Bounds"}},
		{"unreachable type removed", "", []string{"type Unused int", ""}},
		{"type moved behind an alias", "", []string{"type Base struct{ ID int }", "type Base = in.B", "type Unused int", "type B struct{ ID int }"}},
		{"function removed", "P_Open: removed", []string{"func Open", "func open"}},
		{"parameter changed", "P_Open: changed", []string{"...string", "[]string"}},
		{"constant changed", "P_Size: value changed", []string{"= 4", "= 5"}},
		{"constant of another kind", "P_Ratio: changed", []string{"2.0", "2"}},
		{"field of an internal type removed", "Max: removed", []string{"Max int", ""}},
		{"method of an internal type removed", "Check: removed", []string{"Check()", "check()"}},
		{"field no longer promoted", "P_Options.ID: removed", []string{"{ Base;", "{ Base Base;"}},
		{"no longer comparable", "old is comparable", []string{"hidden int", "hidden []int"}},
		{"interface gains a method", "P_Reader.Close: added", []string{"Read() int", "Read() int; Close()"}},
		{"sealed interface not implemented", "implements_P_Query: removed", []string{"func (*Get) query()", ""}},
		{"type argument changed", "P_Rows: changed", []string{"Seq[int]", "Seq[string]"}},
	} {
		got := strings.Join(incompatible(t, imports, old, flat(c.edits...)), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: reported %q, want %q", c.name, got, c.want)
		}
	}
}
