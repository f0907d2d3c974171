package auth

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/security/tableaccess"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Check is the check of one request against the tables of its user. Access follows the tables that
// the request names, not those that their formulas read.
type Check struct {
	// Catalog matches the names and numbers of tables. It is called only for a table that the users
	// file spells differently, or lacks. Without it, spellings must match, and saved screens are
	// forbidden.
	Catalog func() (*protocol.Catalog, error)
	// Changed reports that Permit has set the request's field Permitted. The caller must execute
	// the changed request.
	Changed bool

	known *protocol.Catalog
}

func (c *Check) request(u *User, op protocol.Op, m protocol.Message) error {
	switch m := m.(type) {
	case *protocol.Prepare:
		return c.wrapped(u, op, m.Open, &m.Query)
	case *protocol.Watch:
		return c.wrapped(u, op, m.Open, &m.Query)
	case *protocol.Page:
		return c.wrapped(u, op, m.Open, &m.Query)
	case *protocol.Resolve:
		return c.request(u, op, &m.Request)
	case *protocol.ListValues:
		m.Permitted, c.Changed = slices.Clone(u.Tables), true
		return nil
	case *protocol.ListSubjects:
		if m.MinReports > 0 { // The list has only subjects of this table.
			return c.table(u, cmp.Or(m.Table, "1"))
		}
		m.Permitted, c.Changed = slices.Clone(u.Tables), true
		return nil
	}
	table, ok := tableOf(m)
	q, _ := m.(protocol.Screening)
	saved := q != nil && q.Question().Saved != ""
	if !ok || saved && c.Catalog == nil {
		return protocol.Errorf(protocol.CodeForbidden, "%s requires access to all tables; user %s may use only %s", op, u.Name, strings.Join(u.Tables, ", "))
	}
	if saved {
		q.Question().Permitted, c.Changed = slices.Clone(u.Tables), true
	} else if err := c.table(u, cmp.Or(table, "1")); err != nil {
		return err
	}
	uses := lex.UsesOf(protocol.Expressions(m)...)
	if r, ok := m.(*protocol.Returns); ok && strings.Contains(r.Price, ".") {
		table, _, _ := strings.Cut(r.Price, ".")
		uses.Tables = append(uses.Tables, table)
	}
	for _, table := range uses.Tables {
		if err := c.table(u, table); err != nil {
			return err
		}
	}
	if uses.Unread != nil { // a newer node may accept it, with the tables in its rest
		return protocol.Errorf(protocol.CodeBadRequest, "an expression is malformed: %v", uses.Unread)
	}
	return tableaccess.CheckOtherSubjects(m)
}

// wrapped checks the query inside a request.
func (c *Check) wrapped(u *User, op protocol.Op, open func() (protocol.Message, error), encoded *[]byte) error {
	query, err := open()
	if query == nil {
		return err
	}
	if err = cmp.Or(err, c.request(u, op, query)); c.Changed {
		*encoded = query.AppendTo(nil)
	}
	return err
}

func (c *Check) table(u *User, ref string) (err error) {
	if slices.Contains(u.Tables, ref) {
		return nil
	}
	if c.known == nil && c.Catalog != nil {
		if c.known, err = c.Catalog(); err != nil {
			return err
		}
	}
	if c.known != nil && tableaccess.Permits(c.known.Tables, u.Tables, ref) {
		return nil
	}
	return protocol.Errorf(protocol.CodeForbidden, "user %s may not use table %.80q, only %s", u.Name, ref, strings.Join(u.Tables, ", "))
}

// tableOf returns the table of a request. ok is false if the request spans tables.
func tableOf(m protocol.Message) (table string, ok bool) {
	switch m := m.(type) {
	case *protocol.Get:
		return m.Table, true
	case *protocol.Search:
		return m.Table, true
	case protocol.Screening:
		return m.Question().Table, true
	case protocol.Query:
		if v := m.Asked(); v != nil {
			return v.Table, true
		}
	case *protocol.Put:
		return m.Table, true
	case *protocol.FeedWrite:
		return m.Put.Table, m.Put.Table != "" && len(m.Subjects) == 0 // attributes belong to all tables
	case *protocol.Delete:
		return m.Table, true
	case *protocol.Remove:
		return m.Table, m.Kind == protocol.RemoveReports || m.Kind == protocol.RemoveExpired
	}
	return "", false
}

// Hides reports whether Hide may change the response of an operation. The batches of panels and the
// errors of writes go through a SubjectFilter instead.
func Hides(op protocol.Op) bool {
	return op == protocol.OpFeeds || op == protocol.OpTables || op == protocol.OpExplain
}

// Source reads what Hide needs to know, without restrictions.
type Source interface {
	Catalog(context.Context, *protocol.Catalog) error
	Subjects(context.Context, *protocol.ListSubjects, *protocol.SubjectList) error
}

// Hide removes from a response what the user may not see: of feeds, see HideFeeds; of the catalog,
// the definitions of other tables, unless the user may change them. It fails for the explanation of
// a subject that the user may not see.
func (u *User) Hide(ctx context.Context, request, response protocol.Message, source Source) error {
	switch r := response.(type) {
	case *protocol.FeedList:
		return u.HideFeeds(ctx, r, source.Catalog)
	case *protocol.Explanation:
		return u.Filter(source).checkExplained(ctx, request.(*protocol.Explain), r)
	case *protocol.Catalog:
		if u.Restricted() && u.Roles&protocol.RoleAdmin == 0 {
			r.Tables = tableaccess.Restrict(r.Tables, u.Tables)
		}
	}
	return nil
}

// Restricts reports whether a guard has a user who is restricted to tables.
func Restricts(g *Guard) bool {
	return slices.ContainsFunc(g.users.Load().all, (*User).Restricted)
}
