package cluster

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/rpc"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

const (
	maxSnapshotBytes = 1 << 30
	restoreTimeout   = 5 * time.Minute
)

// SaveSnapshot returns the current state in the format that [Node.RestoreSnapshot] reads.
// The caller must close the reader.
func (n *Node) SaveSnapshot(ctx context.Context) (io.ReadCloser, error) {
	v, err := n.View(ctx, fsm.Linearizable())
	if err != nil {
		return nil, err
	}

	r, w := io.Pipe()
	go func() { w.CloseWithError(v.WriteSnapshot(w)) }()
	return r, nil
}

// RestoreSnapshot replaces the state of the whole cluster by a snapshot. It also raises the
// recovery epoch, so that new orders take precedence over those given since the snapshot was
// taken. It refuses damaged snapshots and those of other clusters. The set of managers does
// not change.
func (n *Node) RestoreSnapshot(ctx context.Context, from io.Reader) error {
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, restoreTimeout)
		defer cancel()
	}

	var err error
	switch leader := n.leaderID(); {
	case n.isLeader():
		err = n.replaceState(ctx, from)
	case leader == "" || leader == n.cfg.ID:
		err = &rpc.LeaderError{Cause: raft.ErrNotLeader}
	default:
		err = n.calls.changes.Send(ctx, leader, pathRestore, from, &emptyBody{})
	}

	if leaderErr, ok := errors.AsType[*rpc.LeaderError](err); ok {
		return leaderErr.AsFSMError()
	}

	return err
}

// handleRestore restores a snapshot that another manager forwards, as the leader.
func (n *Node) handleRestore(w http.ResponseWriter, r *http.Request) {
	from, err := rpc.PeerOf(r)
	if err == nil {
		err = n.requireLeader(from)
	}
	if err == nil {
		err = n.replaceState(r.Context(), http.MaxBytesReader(w, r.Body, maxSnapshotBytes))
	}

	rpc.Reply(w, n.log, emptyBody{}, err)
}

const (
	abandonedAfter = 10 * time.Minute // a restore without a new piece for so long counts as interrupted
	restoreActor   = "system:restore"
)

// replaceState restores a snapshot through the log. A new leader can complete it, and all
// managers switch to the new state at the same index.
func (n *Node) replaceState(ctx context.Context, from io.Reader) error {
	data, err := n.compressSnapshot(from)
	if err != nil {
		return err
	}

	upload := pki.NewID()
	sum := sha256.Sum256(data)
	if err := n.stagePieces(ctx, upload, data); err != nil {
		n.dropPieces(ctx, upload)
		return err
	}

	// Reading a snapshot takes long. All managers do it before the last entry, so that they do
	// not block the log.
	if err := n.state.WaitStaged(ctx, upload); err != nil {
		n.dropPieces(ctx, upload)
		return fsm.Errorf(fsm.Invalid, "%v", err)
	}

	if err := n.applyOnce(ctx, &command.ReplaceState{Upload: upload, Sum: sum[:]}); err != nil {
		n.dropPieces(ctx, upload)
		return err
	}

	return nil
}

// compressSnapshot compresses a snapshot, and refuses one that cannot be restored here. It never
// holds the uncompressed snapshot in memory.
func (n *Node) compressSnapshot(from io.Reader) ([]byte, error) {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}

	limited := &io.LimitedReader{R: from, N: maxSnapshotBytes + 1}
	cluster, version, err := fsm.InspectSnapshot(io.TeeReader(limited, w))
	switch {
	case limited.N == 0:
		return nil, fsm.Errorf(fsm.Invalid, "the snapshot is larger than %d bytes", int64(maxSnapshotBytes))
	case err != nil:
		return nil, fsm.Errorf(fsm.Invalid, "%v", err)
	case cluster != n.cfg.Cluster:
		return nil, fsm.Errorf(fsm.Invalid, "the snapshot is of cluster %q, this is %q", cluster, n.cfg.Cluster)
	}

	if err := command.CheckSnapshotFormat(n.state.Now().Tables, version); err != nil {
		return nil, err
	}

	if err := w.Close(); err != nil {
		return nil, err
	}

	return packed.Bytes(), nil
}

// stagePieces writes the pieces of a snapshot to the log.
func (n *Node) stagePieces(ctx context.Context, upload string, data []byte) error {
	for i := 0; len(data) > 0; i++ {
		part := data[:min(len(data), fsm.MaxPiece)]
		data = data[len(part):]
		err := n.applyOnce(ctx, &command.StagePiece{
			Upload: upload,
			Number: i,
			Last:   len(data) == 0,
			Data:   part,
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// applyOnce changes the state with a request id, so that a retry after the loss of the leader
// does not apply the change twice.
func (n *Node) applyOnce(ctx context.Context, cmd fsm.Command) error {
	_, err := n.Apply(fsm.WithRequest(ctx, pki.NewID(), nil), restoreActor, cmd)
	return err
}

// dropPieces deletes the pieces of a snapshot that could not be restored. If that fails too, the
// leader deletes them later.
func (n *Node) dropPieces(ctx context.Context, upload string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.cfg.Timeout)
	defer cancel()
	err := n.applyOnce(ctx, &command.DropPieces{Upload: upload})
	if err != nil && fsm.CodeOf(err) != fsm.NotFound {
		n.log.Warn("cannot delete the pieces of a snapshot yet", "error", err)
	}
}

// dropAbandonedPieces deletes the pieces of a snapshot if the last one arrived long ago.
func dropAbandonedPieces(v *fsm.View, now time.Time) []fsm.Command {
	var newest *fsm.Piece
	for p := range v.Pieces.All() {
		if newest == nil || p.UpdatedAt > newest.UpdatedAt {
			newest = p
		}
	}

	if newest == nil || now.Sub(newest.UpdatedAt.Time()) < abandonedAfter {
		return nil
	}

	return []fsm.Command{&command.DropPieces{Upload: newest.Upload()}}
}
