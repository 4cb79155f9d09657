package cluster

import (
	"context"
	"errors"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/pki"
)

// folderResponse is the answer of a node, on its way to the manager that waits for it.
type folderResponse struct {
	Node   string           `cbor:"node"` // id
	Answer fsm.FolderAnswer `cbor:"answer"`
}

// ListFolder asks a node to list a folder. It doesn't matter from which manager the node gets its
// orders. ListFolder waits for the answer until ctx ends.
func (n *Node) ListFolder(ctx context.Context, node, path string) (fsm.FolderListing, error) {
	answer, end, err := n.heartbeats.RequestFolder(fsm.FolderRequest{
		ID:      pki.NewID(),
		Node:    node,
		Manager: n.cfg.ID,
		Path:    path,
	})
	if err != nil {
		return fsm.FolderListing{}, err
	}
	defer end()
	select {
	case l := <-answer:
		return l, nil
	case <-n.done:
		return fsm.FolderListing{}, fsm.Errorf(fsm.Unavailable, "this manager is shutting down")
	case <-ctx.Done():
		return fsm.FolderListing{}, ctx.Err()
	}
}

// AnswerFolder delivers the answer of a node to the manager that waits for it.
func (n *Node) AnswerFolder(ctx context.Context, node string, a fsm.FolderAnswer) error {
	if a.Manager == n.cfg.ID {
		n.heartbeats.AnswerFolder(node, a)
		return nil
	}

	m, ok := n.state.Now().Nodes.Get(a.Manager)
	if !ok || !m.Has(fsm.RoleManager) {
		return fsm.Errorf(fsm.NotFound, "no manager %q waits for a folder", a.Manager)
	}

	err := n.calls.short.Post(ctx, a.Manager, pathFolder, folderResponse{node, a}, &emptyBody{})
	if _, lost := errors.AsType[*rpc.LeaderError](err); lost {
		return fsm.Errorf(fsm.Unavailable, "the answer can't be passed on: %v", err)
	}

	return err
}

func (n *Node) handleFolder(_ context.Context, _ rpc.Peer, in folderResponse) (emptyBody, error) {
	n.heartbeats.AnswerFolder(in.Node, in.Answer)
	return emptyBody{}, nil
}
