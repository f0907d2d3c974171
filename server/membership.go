package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/replica"
	"github.com/kamaitachi/kamaitachi/server/stream"
)

// membership is all that depends on the kind of a node's log: standalone, raftMember or
// streamMember.
type membership interface {
	// settle keeps the node's readiness in step with its log, until ctx ends.
	settle(ctx context.Context)
	// readiness returns what a node lacks that is not ready.
	readiness() (data, replication error)
	// lead returns why the node may not judge a write now, or nil.
	lead(ctx context.Context) error
	// catchUp waits until a node that leads has applied all acknowledged writes.
	catchUp(ctx context.Context) error

	// advertise announces the address of the listener.
	advertise(listener string) error
	addresses() (native, replication string)
	role() string
	status() replica.Status
	describe(c *protocol.ClusterStatus)
	appendMembers(s protocol.StatList) protocol.StatList

	join(ctx context.Context, addresses []string) error
	expel(ctx context.Context, node string) error
	handOver()

	// hold serves the fields hold and at of a backup, and returns the index that they name.
	hold(ctx context.Context, q *protocol.Backup) (uint64, error)
	// installable returns why the node cannot restore a backup now, or nil.
	installable(ctx context.Context) error
	// install replaces all data by the store in dir. If that takes long, it calls allowed again
	// first.
	install(ctx context.Context, dir string, allowed func() error) (uint64, error)

	// scrubLog reads the log's own files, and counts the damaged ones.
	scrubLog(pace func(bytes int) error) (damaged int, err error)
	// repair begins to replace a damaged store if it can, and returns the line for the operator.
	repair(damage string) string
	// awaitRepaired returns true once the store is replaced, and false if it is not going to be.
	awaitRepaired(ctx context.Context) bool
}

func newMembership(n *Node) membership {
	switch log := n.log.(type) {
	case *replica.Raft:
		return &raftMember{standalone: standalone{n}, raft: log}
	case *stream.Log:
		s := &streamMember{standalone: standalone{n}, stream: log}
		s.refusal.Store(&errUnchecked)
		return s
	}
	return standalone{n}
}

// standalone is the membership of a node without a cluster. The others embed it, and so inherit
// what their logs lack too.
type standalone struct{ *Node }

func (standalone) settle(context.Context)                              {}
func (standalone) readiness() (data, replication error)                { return nil, nil }
func (standalone) lead(context.Context) error                          { return nil }
func (standalone) catchUp(context.Context) error                       { return nil }
func (standalone) advertise(string) error                              { return nil }
func (s standalone) role() string                                      { return s.o.Role }
func (standalone) status() replica.Status                              { return replica.Status{} }
func (standalone) appendMembers(s protocol.StatList) protocol.StatList { return s }
func (standalone) handOver()                                           {}
func (standalone) installable(context.Context) error                   { return nil }
func (standalone) scrubLog(func(int) error) (int, error)               { return 0, nil }
func (standalone) awaitRepaired(context.Context) bool                  { return false }

func (s standalone) addresses() (native, replication string) {
	if s.listener == nil {
		return "", ""
	}
	return s.listener.Addr().String(), ""
}

func (s standalone) describe(c *protocol.ClusterStatus) {
	applied := s.engine.Applied()
	c.Formed, c.Committed, c.Master = true, applied, s.nodeID
	c.Nodes = []protocol.ClusterNode{{Node: s.nodeID, Native: s.Native(), Voter: true, Heard: true, Applied: applied}}
}

func (standalone) join(context.Context, []string) error {
	return protocol.Errorf(protocol.CodeBadRequest, "this node is standalone: it cannot join a cluster")
}

func (standalone) expel(context.Context, string) error {
	return protocol.Errorf(protocol.CodeBadRequest, "this node is standalone: it has no members to remove")
}

func (standalone) hold(context.Context, *protocol.Backup) (uint64, error) {
	return 0, protocol.Errorf(protocol.CodeBadRequest, "hold and at require a cluster on JetStream; this node has all data, so request "+
		"an ordinary backup")
}

func (s standalone) install(ctx context.Context, dir string, _ func() error) (uint64, error) {
	applied, err := s.log.Install(ctx, dir)
	if err == nil {
		s.numberSubjects(ctx)
	}
	return applied, err
}

func (standalone) repair(string) string {
	return "a file of the store is damaged, and no other node has a copy; export what is needed and restore a backup, see docs/operate/recovery.md, Damage"
}
