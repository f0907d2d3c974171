package archtest

import "fmt"

// floor is a group of packages. Each may import those of its own floor and of the floors below.
type floor struct {
	name  string
	rooms []string // packages; with "/..." those inside them too. Of several that match, the longest counts
}

// floors are listed from the top down. Every package stands on one of them.
var floors = []floor{
	{"programs and what tests them", []string{"cmd/...", "docs/pictures", "docs/upstream/...", "examples/...", "internal/test/...", "tools"}},
	{"commands", []string{"internal/cli/...", "internal/manpages", "internal/shell", "internal/top"}},
	{"processes", []string{"bench/...", "internal/clusterview", "internal/daemon", "internal/demo", "internal/doctor", "internal/gatewayd",
		"internal/localcluster", "internal/membership", "internal/noded", "internal/nodehttp", "internal/rescue"}},
	{"node and gateway", []string{"server", "gateway/...", "internal/discovery"}},
	{"protocols and engines", []string{"client/...", "httpcompat/...", "internal/dataset/...", "internal/expr", "internal/transport/...",
		"server/backup", "server/engine/...", "server/replica/...", "server/state", "server/wire"}},
	{"connections, files and configuration", []string{"conf/...", "internal/command", "internal/devetcd",
		"internal/export", "internal/dataframe/...", "internal/netloop", "internal/registry", "internal/sockets", "internal/times", "server/archive",
		"server/cache", "server/disk/...", "server/store/..."}},
	{"vocabulary and tools", []string{"protocol/...", "internal/..."}},
}

// floorOf returns the index of the floor on which a package stands, or -1 if it stands on none.
func floorOf(dir string) int {
	found, longest := -1, ""
	for i, f := range floors {
		for _, room := range f.rooms {
			if matches(room, dir) && len(room) > len(longest) {
				found, longest = i, room
			}
		}
	}
	return found
}

// above returns why a package may not import target if that stands on a floor above, and ""
// otherwise.
func above(dir, target string) string {
	from, to := floorOf(dir), floorOf(target)
	if from < 0 || to < 0 || to >= from {
		return ""
	}
	return fmt.Sprintf("it stands above, on the floor %q of archtest/floors.go, and imports point down", floors[to].name)
}

// Unplaced returns a fault for each package that stands on no floor.
func Unplaced(sources []*Source) []Fault {
	var faults []Fault
	seen := map[string]bool{}
	for _, s := range sources {
		if dir := s.Dir(); !seen[dir] && floorOf(dir) < 0 {
			faults = append(faults, Fault{s.Path, 1, "package " + dir + " stands on no floor: name it in archtest/floors.go"})
		}
		seen[s.Dir()] = true
	}
	return faults
}
