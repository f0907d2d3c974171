package auth

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// User is a line of the users file. Nothing of it changes but whether it still counts.
type User struct {
	Name  string
	Roles protocol.Role
	// Tables are those that read and write are for, by name or number; none = all.
	Tables []string

	secret  secret
	free    uint64      // what Free reports, a bit for each operation
	revoked atomic.Bool // the file has no such line any more
}

// Revoked reports whether the users file has changed so that credentials must be shown again.
func (u *User) Revoked() bool { return u.revoked.Load() }

// Restricted reports whether the user may use only some tables. A nil user may use all.
func (u *User) Restricted() bool { return u != nil && len(u.Tables) > 0 }

// Free returns the operations that the user may ask whatever their message says, a bit for each;
// all others go through Guard.Permit.
func (u *User) Free() uint64 { return u.free }

// newUser returns a user with what Free returns.
func newUser(name string, roles protocol.Role, tables []string, s secret) *User {
	u := &User{Name: name, Roles: roles, Tables: tables, secret: s}
	for op := range protocol.MaxOp + 1 {
		if op.Operation().Takes(roles) && !audited(op) && (len(tables) == 0 || !ofTables(op)) {
			u.free |= 1 << op
		}
	}
	return u
}

// same reports whether two users are the same line.
func (u *User) same(v *User) bool {
	return u.Name == v.Name && u.Roles == v.Roles && u.secret == v.secret && slices.Equal(u.Tables, v.Tables)
}

// line returns the user as a line of the users file, without its end.
func (u *User) line() string {
	line := u.Name + " " + u.Roles.String() + " " + u.secret.String()
	if len(u.Tables) > 0 {
		line += " " + tablesWord + strings.Join(u.Tables, ",")
	}
	return line
}

// audited reports whether requests of an operation go to the audit log; describe may exempt some.
func audited(op protocol.Op) bool {
	switch op {
	case protocol.OpDelete, protocol.OpPutTables, protocol.OpRemove, protocol.OpRename, protocol.OpResetCounters,
		protocol.OpRemoveMember, protocol.OpBackup, protocol.OpRestore, protocol.OpFeed, protocol.OpCancel:
		return true
	}
	return false
}

// ofTables reports whether a user with Tables may ask an operation or not by what its message says.
// What is asked by prepared query was looked at when that was prepared.
func ofTables(op protocol.Op) bool {
	switch op {
	case protocol.OpHello, protocol.OpPing, protocol.OpExecute, protocol.OpExecuteScreen, protocol.OpForget,
		protocol.OpTables, protocol.OpUnwatch, protocol.OpAbort, protocol.OpStats, protocol.OpCluster, protocol.OpFeeds:
		return false
	}
	return true
}

// Permit returns why a user may not ask this, or nil.
func (u *User) Permit(op protocol.Op, m protocol.Message) error { return u.permit(op, m, &Check{}) }

func (u *User) permit(op protocol.Op, m protocol.Message, c *Check) error {
	o := op.Operation()
	need := o.Roles
	if r, ok := m.(*protocol.Remove); ok {
		switch r.Kind {
		case protocol.RemoveIndicator, protocol.RemoveTable:
			need = protocol.RoleAdmin
		case protocol.RemoveReports, protocol.RemoveSubjects, protocol.RemoveImport, protocol.RemoveExpired:
			need = protocol.RoleWrite
		}
		if r.Kind == protocol.RemoveExpired && r.Keep != "" { // the dry run of a setting
			need = protocol.RoleAdmin
		}
	}
	switch {
	case !o.Takes(u.Roles) || u.Roles&(need|protocol.RolePeer) == 0:
		return protocol.Errorf(protocol.CodeForbidden, "%s requires the role %s; user %s has %s",
			op, strings.ReplaceAll(need.String(), ",", " or "), u.Name, u.Roles)
	case len(u.Tables) == 0 || !ofTables(op) || need&^(protocol.RoleRead|protocol.RoleWrite) != 0:
		return nil
	}
	return c.request(u, op, m)
}
