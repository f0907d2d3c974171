package compat

import (
	"go/types"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/exp/apidiff"
)

const exportsFile = "testdata/exports.txt"

// restrictedFolders hold the packages of storage, the logs, the wire and the benchmarks. They are
// public, so each release freezes their exports, but applications seldom call them. The package
// protocol is not among them: it is the vocabulary of the SDK, and grows with each feature.
var restrictedFolders = []string{"server", "bench"}

func TestNewExportsHaveAReason(t *testing.T) {
	t.Parallel()
	imports, public := loadPublic(t, tree(t))
	release := slices.MaxFunc(releases(t), func(a, b string) int {
		return slices.Compare(versionNumbers(t, a), versionNumbers(t, b))
	})
	listed, err := parseExplained(exportsFile, read(t, exportsFile))
	check(t, err)
	added := newExports(t, imports, read(t, "testdata/"+release+"/go.txt"), public)
	unlisted, stale := filterAccepted("", added, listed)
	if len(unlisted) > 0 {
		t.Errorf("the next release would freeze these exports; unexport them, move them to an internal package, "+
			"or list them with the reason in %s:\n%s", exportsFile, strings.Join(unlisted, "\n"))
	}
	if len(stale) > 0 {
		t.Errorf("%s lists exports that do not exist or that release %s has; remove them:\n%s",
			exportsFile, release, strings.Join(stale, "\n"))
	}
}

func versionNumbers(t *testing.T, version string) (numbers []int) {
	t.Helper()
	for part := range strings.SplitSeq(version, ".") {
		number, err := strconv.Atoi(part)
		check(t, err)
		numbers = append(numbers, number)
	}
	return numbers
}

// newExports returns the flat names of what the restricted packages export and the baseline lacks.
// These include the fields and methods of the internal types that those packages expose.
func newExports(t *testing.T, imports types.Importer, baseline string, public []*types.Package) []string {
	t.Helper()
	restricted := slices.DeleteFunc(slices.Clone(public), func(p *types.Package) bool { return !isRestricted(p) })
	old := typeCheck(t, imports, "flat", baseline)
	current := typeCheck(t, imports, "flat", flatten(restricted))

	var names []string
	for _, change := range apidiff.Changes(old, current).Changes {
		name, added := strings.CutSuffix(change.Message, ": added")
		if !added || strings.Contains(name, "_implements_") {
			continue
		}
		name = strings.NewReplacer("(*", "", ")", "").Replace(name)
		// Restricted packages use the types of other public packages, which are free to grow.
		ofAnotherPackage := slices.ContainsFunc(public, func(p *types.Package) bool {
			return !isRestricted(p) && strings.HasPrefix(name, publicName(prefix(p))+"_")
		})
		if !ofAnotherPackage {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func isRestricted(p *types.Package) bool {
	folder, _, _ := strings.Cut(strings.TrimPrefix(p.Path(), module+"/"), "/")
	return slices.Contains(restrictedFolders, folder)
}

// TestNewExportsAreFound edits a small module with a restricted, an unrestricted and an internal
// package.
func TestNewExportsAreFound(t *testing.T) {
	const (
		limits   = `package limits; type Limits struct{ Max int }; type Unused struct{ Min int }`
		protocol = `package protocol; type Row struct{ Day int }`
		store    = `package store; import ("` + module + `/internal/limits"; "` + module + `/protocol")
			type Store struct{ Limits limits.Limits; hidden int }; func (*Store) Get() protocol.Row`
	)
	imports := packageMap{}
	load := func(edits ...string) []*types.Package {
		add := func(path, source string) *types.Package {
			path = module + "/" + path
			imports[path] = typeCheck(t, imports, path, strings.NewReplacer(edits...).Replace(source))
			return imports[path]
		}
		add("internal/limits", limits)
		return []*types.Package{add("protocol", protocol), add("server/store", store)}
	}
	baseline := flatten(load())
	for _, c := range []struct {
		name        string
		edits, want []string
	}{
		{"no change", nil, nil},
		{"a function", []string{"type Store", "func Open(); type Store"}, []string{"Server_store_Open"}},
		{"a constant", []string{"type Store", "const Size = 1; type Store"}, []string{"Server_store_Size"}},
		{"a type", []string{"type Store", "type Batch struct{ N int }; type Store"}, []string{"Server_store_Batch"}},
		{"a field", []string{"hidden int", "Shown int"}, []string{"Server_store_Store.Shown"}},
		{"a method", []string{"type Store", "func (Store) Put(); type Store"}, []string{"Server_store_Store.Put"}},
		{"a method of a pointer", []string{"type Store", "func (*Store) Put(); type Store"}, []string{"Server_store_Store.Put"}},
		{"a field of an exposed internal type", []string{"Max int", "Max, Step int"}, []string{"internal_limits_Limits.Step"}},
		{"a field of another internal type", []string{"Min int", "Min, Step int"}, nil},
		{"an unexported function", []string{"type Store", "func open(); type Store"}, nil},
		{"exports of protocol", []string{"Day int }", "Day, Hour int }; func Parse()"}, nil},
	} {
		if d := cmp.Diff(c.want, newExports(t, imports, baseline, load(c.edits...))); d != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, d)
		}
	}

	peer := typeCheck(t, imports, module+"/bench/peer", "package peer; func Start()")
	want := []string{"Bench_peer_Start", "Package_bench_peer"}
	if d := cmp.Diff(want, newExports(t, imports, baseline, append(load(), peer))); d != "" {
		t.Errorf("a package (-want +got):\n%s", d)
	}
}
