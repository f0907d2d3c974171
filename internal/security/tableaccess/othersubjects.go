package tableaccess

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The function of() can name any subject, by its current or a former key. A call that reads only
// attributes, such as of("us:FB", name), has a value only if that subject has a report in the
// query's table, so it shows a restricted user nothing forbidden.
//
// A call needs no such report if it involves a table with another clock, through its argument or
// through an enclosing function over time. Its attributes would then be those of any subject. Any
// name may be a formula that reads such a table, so the rule below treats all names alike.

// subjectAttributes are the attributes that belong to a subject, and not to a report.
var subjectAttributes = []string{"subject", "name", "status", "category", "listing_date", "topic"}

// CheckOtherSubjects rejects the request of a restricted user if of() could read an attribute or a
// tag of a subject that the user may not see.
func CheckOtherSubjects(request protocol.Message) error {
	expressions := protocol.Expressions(request)
	if !slices.ContainsFunc(expressions, func(text string) bool { return strings.Contains(text, "of") }) {
		return nil
	}
	columns := columnReads{}
	if q, ok := request.(protocol.Screening); ok {
		// A named column sees only earlier columns, so one pass is enough.
		for _, c := range q.Question().Columns {
			columns[c.As] |= columns.readsOf(c.Of)
		}
	}
	for _, text := range expressions {
		if columns.readsOf(text)&readsAnySubject != 0 {
			return protocol.Errorf(protocol.CodeForbidden,
				"a user who is restricted to tables may read the attributes and tags of another subject only by a call of "+
					`their own, such as of(tag("parent"), name), and not inside a function over time; or ask for a formula`)
		}
	}
	return nil
}

// reads is a bit set of what a part of an expression reads.
type reads uint8

const (
	// readsAttribute stands for an attribute or a tag of a subject.
	readsAttribute reads = 1 << iota
	// readsReports stands for anything that may read a table.
	readsReports
	// readsOtherAttribute stands for an attribute or a tag inside of().
	readsOtherAttribute
	// readsAnySubject stands for an attribute or a tag of a subject that needs no report.
	readsAnySubject
)

// columnReads has what each named column of a request reads.
type columnReads map[string]reads

// readsOf returns what an expression reads. It skips what a node rejects anyway: an expression that
// is too long, and the text after a malformed token.
func (c columnReads) readsOf(expression string) reads {
	if len(expression) > syntax.MaxBytes {
		return 0
	}
	tokens := lex.New(expression)
	all, _ := c.scan(&tokens)
	return all
}

// scan consumes the tokens up to the bracket that closes the current list of arguments, or up to
// the end. It returns what all arguments read, and what those after the first argument read.
func (c columnReads) scan(tokens *lex.Lexer) (all, afterFirst reads) {
	var t lex.Token
	for inFirst := true; tokens.Next(&t) == nil && t.Kind != lex.End && !t.Is(")"); {
		var found reads
		switch {
		case t.Is(","):
			inFirst = false
		case t.Is("("):
			found, _ = c.scan(tokens)
		case t.Kind == lex.Name || t.Kind == lex.Quoted:
			found = c.scanName(&t, tokens)
		}
		all |= found
		if !inFirst {
			afterFirst |= found
		}
	}
	return all, afterFirst
}

// scanName returns what a name reads. If it is the name of a function, it consumes the arguments.
func (c columnReads) scanName(name *lex.Token, tokens *lex.Lexer) reads {
	var next lex.Token
	ahead := *tokens
	if isCall := ahead.Next(&next) == nil && next.Is("("); !isCall {
		if name.Kind == lex.Name && slices.Contains(subjectAttributes, name.Text) {
			return readsAttribute
		}
		return readsReports | c[name.Text]
	}
	*tokens = ahead
	all, afterFirst := c.scan(tokens)
	switch {
	case name.Text == "tag":
		return all | readsAttribute
	case name.Text == "of":
		if afterFirst&readsAttribute != 0 {
			all |= readsOtherAttribute
		}
		if afterFirst&readsAttribute != 0 && afterFirst&readsReports != 0 {
			all |= readsAnySubject
		}
		return all | readsReports
	case overTime[name.Text]:
		if all&readsOtherAttribute != 0 {
			all |= readsAnySubject
		}
		return all | readsReports
	}
	return all
}

// overTime has the names that a function over time may have.
var overTime = func() map[string]bool {
	names := map[string]bool{}
	for _, f := range syntax.Functions() {
		names[f.Name] = names[f.Name] || f.Family == syntax.OfPeriods
	}
	return names
}()
