package auth

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Client is where a request comes from, for the audit log.
type Client struct {
	Addr net.Addr // nil = not known
	Port string   // "native", "http" or "admin"
	User string   // of a gateway, for whom it asks; "" = for itself, or not known
}

// String returns the address.
func (c Client) String() string {
	if c.Addr == nil {
		return "unknown"
	}
	return c.Addr.String()
}

// hostOf returns an address without its port.
func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// userKey is the key of a user's name in a context.
type userKey struct{}

// WithUser returns a context for calls that are made for a user, whom the audit logs of other nodes
// then name.
func WithUser(ctx context.Context, name string) context.Context {
	return context.WithValue(ctx, userKey{}, name)
}

// UserOf returns the name that WithUser has noted, "" where there is none.
func UserOf(ctx context.Context) string {
	name, _ := ctx.Value(userKey{}).(string)
	return name
}

// maxShown is how many bytes the audit log shows of a text that a client chose.
const maxShown = 80

func shorten(text string) string { return shortenTo(text, maxShown) }

func shortenTo(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}

// Permit returns why a user may not ask this, or nil, and writes the audit log: what was refused,
// and who changes tables, members and counters, deletes, backs up or restores. The line says what
// is begun, not how it ends.
func (g *Guard) Permit(u *User, op protocol.Op, m protocol.Message, from Client) error {
	return new(Check).Permit(g, u, op, m, from)
}

// Permit is Guard.Permit with the catalog of the check.
func (c *Check) Permit(g *Guard, u *User, op protocol.Op, m protocol.Message, from Client) error {
	if err := u.permit(op, m, c); err != nil {
		g.Refused(u, op.String(), from, err)
		return err
	}
	if what := describe(m); audited(op) && what != nil {
		who := []any{"user", u.Name, "client", from.String(), "port", from.Port}
		if from.User != "" {
			who = append(who, "for", shorten(from.User))
		}
		g.log.Info("audit", slices.Concat([]any{"event", op.String()}, who, what)...)
		if w, ok := m.(*protocol.PutTables); ok {
			g.auditDefinitions(w, who)
		}
	}
	return nil
}

// Refused notes that a user was refused something.
func (g *Guard) Refused(u *User, what string, from Client, err error) {
	g.lines.Warn("refused "+u.Name+" "+what, "audit", "event", "refused", "what", what, "user", u.Name, "client", from.String(),
		"port", from.Port, "error", err)
}

// describe returns what the audit log says of a request that changes something; nil = it changes
// nothing.
func describe(m protocol.Message) []any {
	switch m := m.(type) {
	case *protocol.Delete:
		return []any{"table", shorten(m.Table), "subjects", some(m.Subjects)}
	case *protocol.Remove:
		if m.Dry {
			return nil
		}
		what := []any{"what", removed[m.Kind], "table", shorten(m.Table), "subjects", some(m.Subjects)}
		if m.Indicator != "" {
			what = append(what, "indicator", shorten(m.Indicator))
		}
		if m.Import.Given() {
			what = append(what, "import", m.Import.String())
		}
		if m.Undo {
			what = append(what, "undo", true)
		}
		return what
	case *protocol.Rename:
		if m.Dry {
			return nil
		}
		what := []any{"subject", shorten(m.From), "to", shorten(m.To)}
		if m.Join {
			what = append(what, "join", true)
		}
		return what
	case *protocol.PutTables:
		return describeTables(m)
	case *protocol.FeedWrite:
		return describeFeed(m)
	case *protocol.Cancel:
		return []any{"query", shorten(m.ID)}
	case *protocol.RemoveMember:
		return []any{"member", shorten(m.Node)}
	case *protocol.Backup:
		if m.Session != 0 {
			return nil // a further part
		}
		if m.Verified != "" {
			return []any{"what", "verified"}
		}
	case *protocol.Restore:
		if m.Session != 0 && m.Step != protocol.RestoreCommit {
			return nil
		}
	}
	return []any{}
}

// describeFeed is describe for the creation and the drop of a feed, and for removals without one.
// The other writes of a feed are as frequent as puts, and are not logged either.
func describeFeed(m *protocol.FeedWrite) []any {
	switch table := shorten(m.Put.Table); {
	case m.Drop:
		return []any{"what", "drop", "feed", shorten(m.Name), "table", table}
	case m.Name != "" && m.Expected == "":
		return []any{"what", "create", "feed", shorten(m.Name), "table", table}
	case m.Name == "" && len(m.Removals) > 0:
		return []any{"what", "reports", "table", table, "removals", len(m.Removals)}
	}
	return nil
}

// appendDefined appends the names of the formulas and saved screens that a write changes.
func appendDefined(names []string, t *protocol.Table) []string {
	for i := range t.Formulas {
		names = append(names, t.Formulas[i].ID)
	}
	for i := range t.Screens {
		names = append(names, t.Screens[i].Name)
	}
	return names
}

var removed = map[protocol.RemoveKind]string{
	protocol.RemoveReports: "reports", protocol.RemoveSubjects: "subjects", protocol.RemoveIndicator: "indicator",
	protocol.RemoveTable: "table", protocol.RemoveImport: "import", protocol.RemoveExpired: "expired",
}

// maxNamed is how many names of a list a line has.
const maxNamed = 5

// some returns the first names of a list, and how many more there are.
func some(names []string) string {
	var text strings.Builder
	for i, name := range names[:min(len(names), maxNamed)] {
		if i > 0 {
			text.WriteString(", ")
		}
		text.WriteString(shorten(name))
	}
	if more := len(names) - maxNamed; more > 0 {
		fmt.Fprintf(&text, " and %d more", more)
	}
	return text.String()
}

func describeTables(m *protocol.PutTables) []any {
	var names, keeps, defined []string
	for i := range m.Tables {
		t := &m.Tables[i]
		if names = append(names, t.Name); t.Keep != "" { // it deletes reports
			keeps = append(keeps, t.Name+"="+t.Keep)
		}
		defined = appendDefined(defined, t)
	}
	what := []any{"tables", some(names)}
	if len(keeps) > 0 {
		what = append(what, "keep", some(keeps))
	}
	if len(defined) > 0 {
		what = append(what, "definitions", some(defined))
	}
	return what
}
