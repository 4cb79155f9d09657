package clusterapi

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/problem"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/clustercmd"
	"bcm/pki"
)

// ClusterState is the state of the raft group, as seen by the manager that answers.
type ClusterState struct {
	ID string `json:"id"`

	// Name of the leader; empty if there is none
	Leader string `json:"leader"`

	// host:port of the leader's API
	LeaderAddress string `json:"leader_address"`

	Term    uint64           `json:"term"`
	Members []backend.Member `json:"members"`

	// Number of managers that may fail now without stopping the cluster
	FailureTolerance int `json:"failure_tolerance"`

	CommitIndex  uint64 `json:"commit_index"`
	AppliedIndex uint64 `json:"applied_index"`

	// Time since the last contact with the leader, as a duration
	LastContact string `json:"last_contact"`

	// Hash of the state at digest_index; equal on all managers of the same version
	Digest string `json:"digest"`

	DigestIndex uint64 `json:"digest_index"`
	ServedBy    string `json:"served_by"`

	// Program version of the manager that answers
	Version string `json:"version"`

	// Version of the stored formats in use; it rises once all managers support a newer one
	FormatVersion int `json:"format_version"`
}

// LeaderInput selects the next leader.
type LeaderInput struct {
	// Id or name of a manager; by default the cluster chooses
	To string `json:"to,omitempty"`
}

// ClusterArea defines the group of managers. It is not part of the state, so a resumed stream gets
// only its newest status.
type ClusterArea struct{}

func (ClusterArea) Topics() []rest.Topic {
	return []rest.Topic{{Name: clusterTopic, Right: access.ClusterRead}}
}

func (ClusterArea) Operations() []rest.Route {
	return []rest.Route{
		rest.Get("/v1/cluster", access.ClusterRead, "getCluster", "Get the cluster status", rest.Handle(getCluster)),
		rest.Post("/v1/cluster/transfer-leadership", access.ClusterWrite, "transferLeadership",
			"Transfer leadership to another manager", rest.HandleOptionalJSON(transferLeadership)),
		rest.Delete("/v1/cluster/members/{member}", access.ClusterWrite, "removeMember",
			"Remove a manager from the cluster", rest.NoContent(removeMember)),
		rest.Get("/v1/cluster/snapshot", access.ClusterWrite, "saveSnapshot",
			"Download a snapshot of the cluster state", rest.Raw(rest.BinaryType, saveSnapshot)).Streaming(),
		rest.Post("/v1/cluster/snapshot", access.ClusterWrite, "restoreSnapshot",
			"Replace the cluster state with a snapshot", rest.Raw("", restoreSnapshot)).Streaming(),
		rest.Get("/v1/cluster/gossip", access.ClusterWrite, "getGossip", "Get the gossip key", rest.Handle(getGossip)),
		rest.Post("/v1/cluster/gossip/rotate", access.ClusterWrite, "rotateGossip",
			"Rotate the gossip key", rest.Handle(rotateGossip)),
	}
}

// clusterTopic is the topic for the group of managers.
const clusterTopic = "cluster"

func clusterState(a *rest.API, v *fsm.View) ClusterState {
	s := a.Cluster.Status()
	return ClusterState{
		ID:               string(v.Setting(fsm.ClusterID)),
		Leader:           s.LeaderName,
		LeaderAddress:    s.LeaderAPI,
		Term:             s.Term,
		Members:          model.List(s.Members),
		FailureTolerance: s.FailureTolerance,
		CommitIndex:      s.CommitIndex,
		AppliedIndex:     s.AppliedIndex,
		LastContact:      s.LastContact.Round(time.Millisecond).String(),
		Digest:           v.Digest(),
		DigestIndex:      v.Index,
		ServedBy:         a.Name,
		Version:          a.Version,
		FormatVersion:    v.Version(),
	}
}

func getCluster(c *rest.Call) (ClusterState, error) { return clusterState(c.API, c.View), nil }

// memberNamed returns the manager with an id or a name.
func memberNamed(c *rest.Call, ref string) (backend.Member, error) {
	members := c.Cluster.Status().Members
	i := slices.IndexFunc(members, func(m backend.Member) bool { return m.ID == ref || m.Name == ref })
	if i < 0 {
		return backend.Member{}, fsm.Errorf(fsm.NotFound, "the cluster has no manager %q", ref)
	}

	return members[i], nil
}

func transferLeadership(c *rest.Call, in *LeaderInput) (ClusterState, error) {
	to := ""
	if in.To != "" {
		m, err := memberNamed(c, in.To)
		if err != nil {
			return ClusterState{}, err
		}
		to = m.ID
	}

	if err := c.Cluster.TransferLeadership(c.Context(), to); err != nil {
		return ClusterState{}, err
	}
	if _, err := c.Apply(&clustercmd.TransferLeadership{To: to}); err != nil {
		return ClusterState{}, unrecorded(err, "leadership was transferred")
	}

	return clusterState(c.API, c.View), nil
}

func removeMember(c *rest.Call) error {
	m, err := memberNamed(c, c.PathParam("member"))
	if err != nil {
		return err
	}
	if err := c.Cluster.RemoveMember(c.Context(), m.ID); err != nil {
		return err
	}
	if _, err := c.Apply(&clustercmd.RemoveMember{ID: m.ID}); err != nil {
		return unrecorded(err, "the manager was removed from the cluster")
	}

	return nil
}

// unrecorded returns the error for an action that succeeded but could not be recorded in the
// audit trail.
func unrecorded(err error, what string) error {
	return fsm.Errorf(fsm.OutcomeUnknown, "%s, but the audit event could not be recorded: %v", what, err)
}

// saveSnapshot sends the whole state, in which secrets stay encrypted. Without a leader, it
// sends the state of this manager and an empty leader header.
func saveSnapshot(c *rest.Call) error {
	r, err := c.Cluster.SaveSnapshot(c.Context())
	if fsm.CodeOf(err) == fsm.Unavailable && c.Cluster.Leadership().Leader == "" {
		c.Logger.Warn("there is no leader: the snapshot is of this manager's own state", "error", err)
		c.Writer.Header().Set(rest.LeaderHeader, "")
		r, err = written(c.View), nil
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

// written returns a reader of the snapshot of a state.
func written(v *fsm.View) io.ReadCloser {
	r, w := io.Pipe()
	go func() { w.CloseWithError(v.WriteSnapshot(w)) }()
	return r
}

// maxSnapshot is the maximum size of an uploaded snapshot. Only users who may replace the
// whole state can upload one.
const maxSnapshot = 64 << 30

// restoreSnapshot replaces the whole state with a saved snapshot.
func restoreSnapshot(c *rest.Call) error {
	c.Logger.Warn("the whole state is being replaced", "by", c.User.Name)
	err := c.Cluster.RestoreSnapshot(c.Context(), http.MaxBytesReader(c.Writer, c.Request.Body, maxSnapshot))
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return fsm.Errorf(problem.TooLarge, "the snapshot is larger than %d bytes", int64(maxSnapshot))
	}
	if err != nil {
		return err
	}
	if _, err := c.ApplyAs("restore", &clustercmd.RestoreSnapshot{User: c.User.Name}); err != nil {
		return unrecorded(err, "the cluster state was replaced")
	}

	c.Writer.WriteHeader(http.StatusNoContent)
	_ = http.NewResponseController(c.Writer).Flush() // answer before the user's token is found to be gone

	return nil
}

// GossipState has the key with which managers join the gossip.
type GossipState struct {
	// Id of the cluster
	Cluster string `json:"cluster"`

	// Secret key that encrypts gossip; 32 bytes in base64
	Key []byte `json:"key"`

	// Whether a new key is being distributed to the managers; until then, the old key stays valid
	Changing bool `json:"changing"`

	// Increases with each step of a key change
	Version uint64 `json:"version"`
}

func getGossip(c *rest.Call) (GossipState, error) {
	key, err := gossipKey(c.API, c.View)
	if err != nil {
		return GossipState{}, err
	}

	ring := c.View.GossipRing()
	return GossipState{
		Cluster:  string(c.View.Setting(fsm.ClusterID)),
		Key:      key,
		Changing: ring.Changing(),
		Version:  ring.Version,
	}, nil
}

// rotateGossip starts the change to a new key.
func rotateGossip(c *rest.Call) (GossipState, error) {
	if _, err := c.Apply(NextGossip(c.API, c.View)); err != nil {
		return GossipState{}, err
	}
	return getGossip(c)
}

// gossipKey returns the key that encrypts gossip now.
func gossipKey(a *rest.API, v *fsm.View) ([]byte, error) {
	ring := v.GossipRing()
	if len(ring.Keys) == 0 {
		return a.Cluster.GossipKey(), nil
	}
	return OpenGossip(a.Key, ring.Keys[0])
}

// OpenGossip decrypts a gossip key with the cluster key.
func OpenGossip(key pki.Key, k fsm.GossipKey) ([]byte, error) {
	return pki.Open(key, "gossip/"+k.ID, k.Sealed)
}

// NextGossip returns the command that starts the change to a new gossip key.
func NextGossip(a *rest.API, v *fsm.View) *clustercmd.RotateGossip {
	seal := func(key []byte) fsm.GossipKey {
		id := pki.NewID()
		return fsm.GossipKey{ID: id, Sealed: pki.Seal(a.Key, "gossip/"+id, key)}
	}

	next := pki.NewSecret()
	cmd := &clustercmd.RotateGossip{Key: seal(next[:])}
	if len(v.GossipRing().Keys) == 0 {
		cmd.Old = seal(a.Cluster.GossipKey())
	}

	return cmd
}
