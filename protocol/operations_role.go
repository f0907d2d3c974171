package protocol

import "strings"

// Role is a set of what a user may do (docs/operate/security.md). Operation.Roles says which of
// them an operation takes.
type Role uint8

// The roles. None implies another.
const (
	RoleRead    Role = 1 << iota // queries, listings, the catalog and figures
	RoleWrite                    // reports and subjects
	RoleAdmin                    // tables, members, counters, backups and profiles
	RoleMonitor                  // figures and the state of nodes, and no data
	RolePeer                     // a gateway or node: whatever it passes on for its clients
	RoleBackup                   // taking backups, and nothing else

	// AnyRole is all of them except RoleBackup: its value is part of earlier releases.
	AnyRole = RoleRead | RoleWrite | RoleAdmin | RoleMonitor | RolePeer
	// AllRoles is all of them.
	AllRoles = AnyRole | RoleBackup
)

var roleNames = [...]string{"read", "write", "admin", "monitor", "peer", "backup"}

// String returns the names of the roles, with commas between them, as a users file has them.
func (r Role) String() string {
	var names []string
	for i, name := range roleNames {
		if r>>i&1 != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// ParseRoles reads what String returns; it names at least one.
func ParseRoles(text string) (Role, error) {
	var all Role
next:
	for name := range strings.SplitSeq(text, ",") {
		for i, known := range roleNames {
			if name == known {
				all |= 1 << i
				continue next
			}
		}
		return 0, Errorf(CodeBadRequest, "role %.40q is not known; expected %s, comma-separated", name, AllRoles)
	}
	return all, nil
}

// Takes reports whether users of any of these roles may ask the operation. A peer may ask whatever
// a gateway passes on.
func (o *Operation) Takes(r Role) bool {
	return r&o.Roles != 0 || r&RolePeer != 0 && o.Spoken() && o.Gateway != GatewayRefuses
}
