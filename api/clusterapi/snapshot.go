package clusterapi

import (
	"errors"
	"io"
	"net/http"
	"strconv"

	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// saveSnapshot sends the whole state, in which secrets stay encrypted. Without a leader, it
// sends the state of this manager and an empty leader header.
func saveSnapshot(c *rest.Call) error {
	r, err := c.Cluster.SaveSnapshot(c.Context())
	if fsm.CodeOf(err) == fsm.Unavailable && c.Cluster.Leadership().Leader == "" {
		c.Logger.Warn("there is no leader: the snapshot is of this manager's own state", "error", err)
		c.Writer.Header().Set(rest.LeaderHeader, "")
		r, err = snapshotReader(c.View), nil
	}

	if err != nil {
		return err
	}
	defer r.Close()

	name := "bcm-" + strconv.FormatUint(c.View.Index, 10) + ".snapshot"
	c.SetHeader("Content-Disposition", `attachment; filename="`+name+`"`)
	c.SetHeader("Content-Type", "application/octet-stream")
	c.Writer.WriteHeader(http.StatusOK)

	if _, err := io.Copy(c.Writer, r); err != nil {
		c.Logger.Warn("sending a snapshot broke off", "error", err)
		panic(http.ErrAbortHandler)
	}

	return nil
}

// snapshotReader returns a reader of the snapshot of a state.
func snapshotReader(v *fsm.View) io.ReadCloser {
	r, w := io.Pipe()
	go func() { w.CloseWithError(v.WriteSnapshot(w)) }()
	return r
}

// maxSnapshotSize is the maximum size of an uploaded snapshot. Only users who may replace the
// whole state can upload one.
const maxSnapshotSize = 64 << 30

// restoreSnapshot replaces the whole state with a saved snapshot.
func restoreSnapshot(c *rest.Call) error {
	c.Logger.Warn("the whole state is being replaced", "by", c.User.Name)
	err := c.Cluster.RestoreSnapshot(c.Context(), http.MaxBytesReader(c.Writer, c.Request.Body, maxSnapshotSize))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return fsm.Errorf(problem.TooLarge, "the snapshot is larger than %d bytes", int64(maxSnapshotSize))
	}
	if err != nil {
		return err
	}
	if _, err := c.ApplyAsSystem("restore", &command.RestoreSnapshot{User: c.User.Name}); err != nil {
		return notAuditedError(err, "the cluster state was replaced")
	}

	c.Writer.WriteHeader(http.StatusNoContent)
	_ = http.NewResponseController(c.Writer).Flush() // answer before the user's token is found to be gone

	return nil
}
