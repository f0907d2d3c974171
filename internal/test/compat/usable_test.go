package compat

import (
	"go/types"
	"slices"
	"strings"
	"testing"
)

func TestOtherModulesCanUseEveryFieldAndParameter(t *testing.T) {
	t.Parallel()
	for _, fault := range unusable(loadDocumented(t)) {
		t.Errorf("%s; add an alias and a constructor, as package embedding does", fault)
	}
}

// unusable returns the inputs of the public packages whose types another module cannot name, or
// cannot get a value of.
//
// Inputs are variables, exported fields, parameters, and the results of interface methods, which a
// caller may implement. The check follows an alias of an internal type into its exported fields and
// interface methods, since callers supply those. Other methods of internal types are not checked.
func unusable(public []*types.Package) []string {
	u := usage{named: map[*types.TypeName]bool{}, supplied: map[*types.TypeName]bool{}}
	var objects []types.Object
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				objects = append(objects, o)
			}
		}
	}
	for _, o := range objects {
		u.declare(o)
	}
	var faults []string
	for _, in := range u.inputs {
		eachNamed(in.typ, func(n *types.Named) {
			switch o := n.Obj(); {
			case !ours(o.Pkg()) || o.Exported() && isPublic(o.Pkg().Path()):
			case !u.named[o]:
				faults = append(faults, in.where+": "+shortName(o)+" has no public name")
			case isOpaque(n) && !u.supplied[o]:
				faults = append(faults, in.where+": "+shortName(o)+" has no public constructor")
			}
		})
	}
	slices.Sort(faults)
	return slices.Compact(faults)
}

type usage struct {
	named    map[*types.TypeName]bool // types with a public name
	supplied map[*types.TypeName]bool // types that the API returns or passes to the caller
	inputs   []input
}

type input struct {
	where string
	typ   types.Type
}

func shortName(o types.Object) string { return o.Pkg().Name() + "." + o.Name() }

func (u *usage) declare(o types.Object) {
	switch o := o.(type) {
	case *types.Func:
		u.function(shortName(o), o.Signature())
	case *types.Var:
		u.inputs = append(u.inputs, input{shortName(o), o.Type()})
	case *types.TypeName:
		if n, ok := types.Unalias(o.Type()).(*types.Named); ok {
			u.named[n.Obj()] = true
			u.members(shortName(o), n)
		}
	}
}

func (u *usage) function(where string, s *types.Signature) {
	u.inputs = append(u.inputs, input{where, s.Params()})
	u.supply(s.Results())
}

func (u *usage) members(where string, n *types.Named) {
	switch t := n.Underlying().(type) {
	case *types.Struct:
		for f := range t.Fields() {
			if f.Exported() {
				u.inputs = append(u.inputs, input{where + "." + f.Name(), f.Type()})
			}
		}
	case *types.Interface:
		for m := range t.Methods() {
			if m.Exported() {
				u.inputs = append(u.inputs, input{where + "." + m.Name(), m.Signature()})
				u.supply(m.Signature().Params())
			}
		}
	}
	if p := n.Obj().Pkg(); ours(p) && isPublic(p.Path()) {
		for m := range n.Methods() {
			if m.Exported() {
				u.function(where+"."+m.Name(), m.Signature())
			}
		}
	}
}

// supply records that a caller gets values of the types in t, and thus of their exported fields.
// The options of this module do not count: their fields are nil unless the caller sets them.
func (u *usage) supply(t types.Type) {
	eachNamed(t, func(n *types.Named) {
		o := n.Obj()
		if u.supplied[o] || !ours(o.Pkg()) || strings.HasSuffix(o.Name(), "Options") || strings.HasSuffix(o.Name(), "Limits") {
			return
		}
		u.supplied[o] = true
		u.supply(n.Underlying())
	})
}

// isOpaque reports whether n is a struct with only unexported fields, which no literal can set.
func isOpaque(n *types.Named) bool {
	s, ok := n.Underlying().(*types.Struct)
	return ok && s.NumFields() > 0 && !slices.ContainsFunc(slices.Collect(s.Fields()), (*types.Var).Exported)
}

// eachNamed calls f with the defined types that the expression of t mentions.
func eachNamed(t types.Type, f func(*types.Named)) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		f(t)
		for argument := range t.TypeArgs().Types() {
			eachNamed(argument, f)
		}
	case *types.Map:
		eachNamed(t.Key(), f)
		eachNamed(t.Elem(), f)
	case interface{ Elem() types.Type }:
		eachNamed(t.Elem(), f)
	case *types.Signature:
		eachNamed(t.Params(), f)
		eachNamed(t.Results(), f)
	case *types.Tuple:
		for v := range t.Variables() {
			eachNamed(v.Type(), f)
		}
	case *types.Struct:
		for v := range t.Fields() {
			if v.Exported() {
				eachNamed(v.Type(), f)
			}
		}
	}
}

func TestUnusableFindsHiddenTypes(t *testing.T) {
	const internal = `package in; type Guard struct{ n int }; type Files struct{ Cert string }; type Config struct{ Files Files }`
	imports := packageMap{module + "/internal/in": typeCheck(t, nil, module+"/internal/in", internal)}
	for source, want := range map[string]string{
		`type Options struct{ G *in.Guard }`:                                         "p.Options.G: in.Guard has no public name",
		`type Options struct{ G *in.Guard }; type Guard = in.Guard`:                  "p.Options.G: in.Guard has no public constructor",
		`type Options struct{ G *in.Guard }; type G = in.Guard; func New() *G`:       "",
		`type Config = in.Config`:                                                    "p.Config.Files: in.Files has no public name",
		`type Config = in.Config; type Files = in.Files`:                             "",
		`func Open(map[string][]in.Files)`:                                           "p.Open: in.Files has no public name",
		`type Node struct{}; func (*Node) Each(func(in.Files))`:                      "p.Node.Each: in.Files has no public name",
		`type Backend interface{ Files() in.Files }`:                                 "p.Backend.Files: in.Files has no public name",
		`type hidden int; func Set(hidden); func Get() in.Files; func set(in.Files)`: "p.Set: p.hidden has no public name",
	} {
		p := typeCheck(t, imports, module+"/p", `package p; import in "`+module+`/internal/in"; `+source)
		if got := strings.Join(unusable([]*types.Package{p}), "\n"); got != want {
			t.Errorf("%s: reported %q, want %q", source, got, want)
		}
	}
}
