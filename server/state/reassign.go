package state

import "fmt"

// Reassign changes the cluster id of a state that has no data, even if it belongs to a log. The
// caller must know that the log is empty too.
func (s *State) Reassign(cluster string) error {
	ours, node := s.Identity()
	if s.Applied() > 0 {
		return fmt.Errorf("%s: %w: they are of cluster %s, not of %s", s.dir, ErrOtherCluster, ours, cluster)
	}
	return s.Store().Identify(cluster, node)
}
