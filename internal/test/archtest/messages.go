package archtest

import (
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// message is a text that the source builds with + or with a format.
type message []part

// part is a piece of a message: literal text, or a value that is known only at run time.
type part struct {
	text  string
	pos   token.Pos
	value ast.Expr
}

// verb matches a verb of package fmt. Its groups are the argument's index and the letter.
var verb = regexp.MustCompile(`%[-+# 0-9.]*(?:\[(\d+)\])?([a-zA-Z%])`)

// scope has the expressions that are assigned to each name. It ignores blocks, so two variables
// of the same name count as one.
type scope map[string][]ast.Expr

// scopeOf returns the variables and constants of a declaration. A nil expression stands for a value
// that the source does not show, such as that of a parameter.
func scopeOf(d ast.Decl) scope {
	s := scope{}
	assign := func(name ast.Expr, i, names int, values []ast.Expr) {
		if id, ok := name.(*ast.Ident); ok && len(values) == names {
			s[id.Name] = append(s[id.Name], values[i])
		} else if ok {
			s[id.Name] = append(s[id.Name], nil)
		}
	}
	for n := range ast.Preorder(d) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for i, name := range n.Lhs {
				assign(name, i, len(n.Lhs), n.Rhs)
			}
		case *ast.ValueSpec:
			for i, name := range n.Names {
				assign(name, i, len(n.Names), n.Values)
			}
		case *ast.Field:
			for _, name := range n.Names {
				assign(name, 0, 1, nil)
			}
		case *ast.RangeStmt:
			assign(n.Key, 0, 1, nil)
			assign(n.Value, 0, 1, nil)
		}
	}
	return s
}

// message returns the text of an expression. A variable is replaced by everything that is assigned
// to it, in order, so that a text is followed through +=.
func (s scope) message(e ast.Expr) message {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return message{{text: text, pos: e.Pos()}}
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return append(s.message(e.X), s.message(e.Y)...)
		}
	case *ast.Ident:
		if values := s[e.Name]; len(values) > 0 && !slices.Contains(values, nil) {
			delete(s, e.Name) // A variable may be assigned from itself.
			defer func() { s[e.Name] = values }()
			var m message
			for _, value := range values {
				m = append(m, s.message(value)...)
			}
			return m
		}
	case *ast.CallExpr:
		if isCall(e, "fmt", "Sprintf") {
			if m := s.formatted(e); m != nil {
				return m
			}
		}
	}
	return message{{value: e}}
}

// formatted returns the text of a call that has a literal format and arguments, and otherwise nil.
// Numbers are replaced by the text 0.
func (s scope) formatted(call *ast.CallExpr) message {
	for i, argument := range call.Args {
		format := s.message(argument)
		if slices.ContainsFunc(format, func(p part) bool { return strings.Contains(p.text, "%") }) && i+1 < len(call.Args) {
			return s.fill(format, call.Args[i+1:])
		}
	}
	return nil
}

// fill replaces the verbs of a format by their arguments.
func (s scope) fill(format message, arguments []ast.Expr) (m message) {
	next := 0
	for _, p := range format {
		between := verb.Split(p.text, -1)
		for i, v := range verb.FindAllStringSubmatch(p.text, -1) {
			m = append(m, part{text: between[i], pos: p.pos})
			if v[2] == "%" {
				continue
			}
			if index, err := strconv.Atoi(v[1]); err == nil {
				next = index - 1
			}
			switch {
			case next >= len(arguments) || !strings.Contains("sqvw", v[2]):
				m = append(m, part{text: "0"})
			case v[2] == "q": // A shell expands $ and ` inside Go's double quotes.
				m = append(m, part{value: &ast.CallExpr{Fun: ast.NewIdent("strconv.Quote"), Args: arguments[next : next+1]}})
			default:
				m = append(m, s.message(arguments[next])...)
			}
			next++
		}
		m = append(m, part{text: between[len(between)-1], pos: p.pos, value: p.value})
	}
	return m
}

// messages returns the messages of a file.
func messages(s *Source) (all []message) {
	for _, d := range s.Syntax.Decls {
		names := scopeOf(d)
		for n := range ast.Preorder(d) {
			switch n := n.(type) {
			case *ast.BinaryExpr:
				all = append(all, names.message(n))
			case *ast.CallExpr:
				all = append(all, names.formatted(n))
			case *ast.AssignStmt:
				if n.Tok == token.ADD_ASSIGN {
					all = append(all, names.message(n.Lhs[0]))
				}
			}
		}
	}
	return all
}
