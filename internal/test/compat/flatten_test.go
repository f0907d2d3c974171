package compat

import (
	"fmt"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// flatten returns the API of the public packages as the source of one Go package. Unlike export
// data, source is readable and does not depend on the compiler version.
//
// A public name gets its package path as a prefix: Server_store_Open. Any other type of this module
// that a public declaration reaches becomes an unexported type. apidiff matches those by where they
// are used and compares their exported fields and methods, so an internal type may be moved or
// renamed but may not lose what a caller can use.
func flatten(public []*types.Package) string {
	f := flattener{declarations: map[string]string{}, imports: map[string]string{}}
	var named []*types.TypeName
	for _, p := range public {
		f.declarations[prefix(p)] = fmt.Sprintf("const Package_%s = true\n", prefix(p))
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				f.declare(o)
				if n, ok := o.(*types.TypeName); ok {
					named = append(named, n)
				}
			}
		}
	}
	f.declareImplementations(named)
	var b strings.Builder
	b.WriteString("package flat\n\n")
	for _, path := range slices.Sorted(maps.Keys(f.imports)) {
		fmt.Fprintf(&b, "import %s %q\n", f.imports[path], path)
	}
	b.WriteString("\ntype instance[Generic, Arguments any] struct{ _ Generic }\n")
	for _, name := range slices.Sorted(maps.Keys(f.declarations)) {
		b.WriteString(f.declarations[name])
	}
	return b.String()
}

type flattener struct {
	declarations map[string]string // by flat name
	imports      map[string]string // local names of other modules' packages, by path
}

var notInName = regexp.MustCompile(`\W`)

func ours(p *types.Package) bool { return p != nil && strings.HasPrefix(p.Path()+"/", module+"/") }

func prefix(p *types.Package) string {
	return notInName.ReplaceAllString(strings.TrimPrefix(p.Path(), module+"/"), "_")
}

// publicName returns the exported form of a flat name.
func publicName(name string) string { return strings.ToUpper(name[:1]) + name[1:] }

// declare adds the declaration of an object of this module, once, and returns its flat name.
func (f *flattener) declare(o types.Object) string {
	name := prefix(o.Pkg()) + "_" + o.Name()
	if o.Exported() && isPublic(o.Pkg().Path()) {
		name = publicName(name)
	}
	if _, seen := f.declarations[name]; seen {
		return name
	}
	f.declarations[name] = "" // types may be recursive
	var text string
	switch o := o.(type) {
	case *types.Const:
		text = "const " + name + f.constant(o)
	case *types.Var:
		text = "var " + name + " " + f.typeName(o.Type())
	case *types.Func:
		text = "func " + name + f.typeParameters(o.Signature().TypeParams()) + f.signature(o.Signature())
		if o.Signature().TypeParams().Len() > 0 {
			text += " { panic(0) }" // a generic function needs a body
		}
	case *types.TypeName:
		if alias, ok := o.Type().(*types.Alias); ok {
			text = "type " + name + f.typeParameters(alias.TypeParams()) + " = " + f.typeName(alias.Rhs())
		} else {
			text = f.definition(name, o.Type().(*types.Named))
		}
	}
	f.declarations[name] = text + "\n"
	return name
}

func (f *flattener) constant(c *types.Const) string {
	value := c.Val().ExactString()
	basic := c.Type().Underlying().(*types.Basic)
	switch {
	case basic.Info()&types.IsFloat != 0:
		value = "1.0 * " + value // exact values are integers or fractions
	case basic.Kind() == types.UntypedRune:
		value = `'\x00' + ` + value
	}
	if basic.Info()&types.IsUntyped != 0 {
		return " = " + value
	}
	return " " + f.typeName(c.Type()) + " = " + value
}

// definition returns the declarations of a defined type and of its exported methods, promoted ones
// included.
func (f *flattener) definition(name string, n *types.Named) string {
	parameters, receiver := f.typeParameters(n.TypeParams()), name
	if parameters != "" {
		var names []string
		for p := range n.TypeParams().TypeParams() {
			names = append(names, f.typeName(p))
		}
		receiver += "[" + strings.Join(names, ", ") + "]"
	}
	text := "type " + name + parameters + " "
	switch u := n.Underlying().(type) {
	case *types.Interface:
		return text + f.interfaceType(u, "\n\t", "\n")
	case *types.Struct:
		fields := f.fields(u)
		promoted := f.promotedFields(n, u)
		if promoted != "" {
			fields = append(fields, "*promoted_"+receiver)
		}
		text += "struct {" + joinAfter("\n\t", fields, "\n") + "}"
		if promoted != "" {
			text += "\ntype promoted_" + name + parameters + " struct {" + promoted + "}"
		}
	default:
		text += f.typeName(u)
	}
	onValue := types.NewMethodSet(n)
	for m := range types.NewMethodSet(types.NewPointer(n)).Methods() {
		if o := m.Obj(); o.Exported() {
			star := "*"
			if onValue.Lookup(nil, o.Name()) != nil {
				star = ""
			}
			text += "\nfunc (" + star + receiver + ") " + o.Name() + f.signature(o.Type().(*types.Signature))
		}
	}
	return text
}

// fields returns the exported fields of a struct, embedded ones as ordinary fields, and a marker if
// the struct is not comparable.
func (f *flattener) fields(s *types.Struct) (fields []string) {
	for v := range s.Fields() {
		if v.Exported() {
			fields = append(fields, v.Name()+" "+f.typeName(v.Type()))
		}
	}
	if !types.Comparable(s) {
		fields = append(fields, "_ [0]func()")
	}
	return fields
}

// promotedFields returns the exported fields that n gets from embedded structs.
func (f *flattener) promotedFields(n *types.Named, s *types.Struct) string {
	var fields []string
	seen := map[*types.Struct]bool{}
	var visit func(s *types.Struct)
	visit = func(s *types.Struct) {
		seen[s] = true
		for v := range s.Fields() {
			if o, index, _ := types.LookupFieldOrMethod(n, true, nil, v.Name()); v.Exported() && o == v && len(index) > 1 {
				fields = append(fields, v.Name()+" "+f.typeName(v.Type()))
			}
			inner := v.Type().Underlying()
			if p, ok := inner.(*types.Pointer); ok {
				inner = p.Elem().Underlying()
			}
			if inner, ok := inner.(*types.Struct); ok && v.Embedded() && !seen[inner] {
				visit(inner)
			}
		}
	}
	visit(s)
	return joinAfter("\n\t", fields, "\n")
}

// declareImplementations adds a constant for each public type that implements a public interface
// with unexported methods, since the flat types do not have these methods.
func (f *flattener) declareImplementations(named []*types.TypeName) {
	for _, i := range named {
		iface, ok := i.Type().Underlying().(*types.Interface)
		if !ok || !sealed(iface) {
			continue
		}
		for _, n := range named {
			for suffix, typ := range map[string]types.Type{"": n.Type(), "_pointer": types.NewPointer(n.Type())} {
				if n != i && types.Implements(typ, iface) {
					name := f.declare(n) + suffix + "_implements_" + f.declare(i)
					f.declarations[name] = "const " + name + " = true\n"
				}
			}
		}
	}
}

func sealed(i *types.Interface) bool {
	return slices.ContainsFunc(slices.Collect(i.Methods()), func(m *types.Func) bool { return !m.Exported() })
}

// typeName returns the flat form of a type, and declares the types that it refers to.
func (f *flattener) typeName(t types.Type) string {
	switch t := types.Unalias(t).(type) {
	case *types.Basic:
		if t.Kind() == types.UnsafePointer {
			f.imports["unsafe"] = "unsafe"
		}
		return t.String()
	case *types.Pointer:
		return "*" + f.typeName(t.Elem())
	case *types.Slice:
		return "[]" + f.typeName(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), f.typeName(t.Elem()))
	case *types.Map:
		return "map[" + f.typeName(t.Key()) + "]" + f.typeName(t.Elem())
	case *types.Chan:
		arrows := map[types.ChanDir]string{types.SendRecv: "chan", types.SendOnly: "chan<-", types.RecvOnly: "<-chan"}
		return arrows[t.Dir()] + " (" + f.typeName(t.Elem()) + ")"
	case *types.Signature:
		return "func" + f.signature(t)
	case *types.Struct:
		return "struct{" + strings.Join(f.fields(t), "; ") + "}"
	case *types.Interface:
		return f.interfaceType(t, " ", " ")
	case *types.Union:
		var terms []string
		for term := range t.Terms() {
			terms = append(terms, map[bool]string{true: "~"}[term.Tilde()]+f.typeName(term.Type()))
		}
		return strings.Join(terms, " | ")
	case *types.TypeParam:
		return fmt.Sprint("T", t.Index())
	case *types.Named:
		return f.namedType(t)
	}
	return t.String() // a kind that a later Go adds: type checking reports it if this is wrong
}

func (f *flattener) namedType(n *types.Named) string {
	o := n.Origin().Obj()
	name := o.Name()
	switch {
	case ours(o.Pkg()):
		name = f.declare(o)
	case o.Pkg() != nil:
		f.imports[o.Pkg().Path()] = prefix(o.Pkg())
		name = prefix(o.Pkg()) + "." + name
	}
	if n.TypeArgs().Len() == 0 {
		return name
	}
	var arguments []string
	for a := range n.TypeArgs().Types() {
		arguments = append(arguments, f.typeName(a))
	}
	list := strings.Join(arguments, ", ")
	if ours(o.Pkg()) {
		return name + "[" + list + "]"
	}
	// apidiff ignores the type arguments of other packages' types, but not those of a local type.
	return "instance[" + name + "[" + list + "], func(" + list + ")]"
}

// interfaceType returns an interface with before in front of each element and end after the last.
func (f *flattener) interfaceType(i *types.Interface, before, end string) string {
	if i.Empty() {
		return "any"
	}
	var elements []string
	for m := range i.Methods() {
		if m.Exported() {
			elements = append(elements, m.Name()+f.signature(m.Signature())+";")
		}
	}
	if sealed(i) {
		elements = append(elements, "sealed();")
	}
	for e := range i.EmbeddedTypes() {
		if inner, ok := e.Underlying().(*types.Interface); !ok || !inner.IsMethodSet() {
			elements = append(elements, f.typeName(e)+";")
		}
	}
	return "interface {" + joinAfter(before, elements, end) + "}"
}

func (f *flattener) typeParameters(list *types.TypeParamList) string {
	if list.Len() == 0 {
		return ""
	}
	var all []string
	for p := range list.TypeParams() {
		all = append(all, f.typeName(p)+" "+f.typeName(p.Constraint()))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func (f *flattener) signature(s *types.Signature) string {
	var parameters, results []string
	for v := range s.Params().Variables() {
		parameters = append(parameters, f.typeName(v.Type()))
	}
	if last := len(parameters) - 1; s.Variadic() {
		parameters[last] = "..." + strings.TrimPrefix(parameters[last], "[]")
	}
	for v := range s.Results().Variables() {
		results = append(results, f.typeName(v.Type()))
	}
	text := "(" + strings.Join(parameters, ", ") + ")"
	if len(results) > 0 {
		text += " (" + strings.Join(results, ", ") + ")"
	}
	return text
}

// joinAfter puts before in front of each item and end after the last. Without items it returns "".
func joinAfter(before string, items []string, end string) string {
	if len(items) == 0 {
		return ""
	}
	return before + strings.Join(items, before) + end
}
