package protocol

import "strings"

// Role is a bit set of a user's permissions (docs/operate/security.md). Operation.Roles lists the
// roles that allow an operation.
type Role uint8

// These are the roles. No role implies another role.
const (
	// RoleRead allows queries, listings, and reading the catalog and the metrics.
	RoleRead Role = 1 << iota
	// RoleWrite allows writing reports and subjects.
	RoleWrite
	// RoleAdmin allows managing tables, members, counters, backups and profiles.
	RoleAdmin
	// RoleMonitor allows reading the metrics and the state of nodes, but no data.
	RoleMonitor
	// RolePeer is for gateways and nodes. It allows every request that they forward for their
	// clients.
	RolePeer
	// RoleBackup allows only taking backups.
	RoleBackup

	// AllRoles is all roles.
	AllRoles = RoleRead | RoleWrite | RoleAdmin | RoleMonitor | RolePeer | RoleBackup
)

var roleNames = [...]string{"read", "write", "admin", "monitor", "peer", "backup"}

// String returns the names of the roles, separated by commas, as in a users file.
func (r Role) String() string {
	var names []string
	for i, name := range roleNames {
		if r>>i&1 != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// ParseRoles parses the format of Role.String. The text must name at least one role.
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

// Takes reports whether a user with the roles r may request the operation. A peer may request every
// operation that a gateway forwards.
func (o *Operation) Takes(r Role) bool {
	return r&o.Roles != 0 || r&RolePeer != 0 && o.Spoken() && o.Gateway != GatewayRefuses
}
