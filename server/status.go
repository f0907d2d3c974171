package server

import (
	"context"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Cluster returns how the node sees itself and its cluster. One that stands alone is its only node.
func (n *Node) Cluster(ctx context.Context) (*protocol.ClusterStatus, error) {
	if err := n.open(ctx); err != nil {
		return nil, err
	}
	return n.cluster(), nil
}

func (n *Node) cluster() *protocol.ClusterStatus {
	c := &protocol.ClusterStatus{ClusterID: n.clusterID, Node: n.nodeID, Role: n.Role(), Ready: n.Ready()}
	n.member.describe(c)
	return c
}

func answerCluster(_ context.Context, n *Node, _ *scratch, _ protocol.Message) (protocol.Message, uint64, error) {
	applied := n.engine.Applied()
	return n.cluster(), applied, nil
}
