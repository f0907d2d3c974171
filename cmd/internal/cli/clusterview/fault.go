package clusterview

import (
	"errors"
	"fmt"
	"strings"
)

// ErrNoMaster is returned for a cluster in which no master answers.
var ErrNoMaster = errors.New("no master responds: the cluster accepts no writes")

// ErrNoQuorum is returned for a cluster whose master reaches too few voters.
var ErrNoQuorum = errors.New("the master cannot reach a majority of the voters: the cluster accepts no writes")

// ErrNoAnswer is returned if no node answers. The cluster may work.
var ErrNoAnswer = errors.New("no node responds, so the state of the cluster is unknown")

// ErrMasterSilent is returned if other nodes answer, but not the master. The cluster may work.
var ErrMasterSilent = errors.New("the master is unreachable from here")

// Fault returns why the cluster accepts no writes, why that is unknown, or that the nodes are not
// of one cluster; otherwise nil.
func (v *View) Fault() error {
	switch {
	case v.mixed != nil:
		return v.mixed
	case v.reached == 0 && v.refused != nil:
		return fmt.Errorf("%w: %w", ErrNoAnswer, v.refused)
	case v.reached == 0 && v.Etcd != nil && !v.Etcd.Reachable:
		return fmt.Errorf("%w: etcd does not respond either; tried: %s; specify a node's native address with -addr", ErrNoAnswer,
			strings.Join(v.asked, ", "))
	case v.reached == 0 && v.Etcd != nil && len(v.asked) == 0:
		return fmt.Errorf("%w; etcd lists no node that is ready: start the nodes, or see what their /readyz waits for", ErrNoAnswer)
	case v.reached == 0:
		return fmt.Errorf("%w; tried: %s", ErrNoAnswer, strings.Join(v.asked, ", "))
	case v.Stream != nil:
		return v.Stream.fault()
	case v.Master == "" && v.leads != "":
		return fmt.Errorf("%w: the other nodes report that node %s at %s is the master; the cluster may still "+
			"accept writes", ErrMasterSilent,
			v.leads, v.Node(v.leads).Native)
	case v.Master == "":
		return ErrNoMaster
	case !v.Quorum:
		return ErrNoQuorum
	}
	return nil
}
