package clusterapi

import (
	"slices"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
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

	// Number of managers in the configuration of the answering manager, as long as fewer have joined
	ExpectedManagers int `json:"expected_managers,omitempty"`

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

	// Only in GET /v1/cluster of a grid with SEP sesam servers: the transfers of each manager
	Proxies []ManagerProxy `json:"proxies,omitempty"`
}

// LeaderInput selects the next leader.
type LeaderInput struct {
	// Id or name of a manager; by default the cluster chooses
	To string `json:"to,omitempty"`
}

// ClusterArea defines the routes and the topic for the raft group. The group is not part of the
// state, so a resumed stream gets only its newest status.
type ClusterArea struct{}

// Topics returns the topic for the status of the managers.
func (ClusterArea) Topics() []rest.Topic {
	return []rest.Topic{{Name: clusterTopic, Right: fsm.ClusterRead}}
}

// Operations returns the routes for the managers, snapshots of the state, and the gossip key.
func (ClusterArea) Operations() []rest.Route {
	return []rest.Route{
		rest.Get("/v1/cluster", fsm.ClusterRead, "getCluster", "Get the cluster status", rest.Handle(getCluster)),
		rest.Post("/v1/cluster/transfer-leadership", fsm.ClusterWrite, "transferLeadership",
			"Transfer leadership to another manager", rest.HandleOptionalJSON(transferLeadership)),
		rest.Delete("/v1/cluster/members/{member}", fsm.ClusterWrite, "removeMember",
			"Take a stopped manager out of the raft group", rest.NoContent(removeMember)),
		rest.Get("/v1/cluster/snapshot", fsm.ClusterWrite, "saveSnapshot",
			"Download a snapshot of the cluster state", rest.Raw(rest.BinaryType, saveSnapshot)).
			Streaming().Audited(fsm.SaveSnapshotAction),
		rest.Post("/v1/cluster/snapshot", fsm.ClusterWrite, "restoreSnapshot",
			"Replace the cluster state with a snapshot", rest.Raw("", restoreSnapshot)).Streaming(),
		rest.Post("/v1/cluster/snapshot/preview", fsm.ClusterWrite, "previewSnapshot",
			"Show the result of restoring a snapshot; changes nothing", rest.HandleUpload(previewSnapshot)).Streaming(),
		rest.Get("/v1/cluster/clock", fsm.ClusterRead, "getClock", "Get the cluster's time", rest.Handle(getClock)),
		rest.Post("/v1/cluster/clock/confirm", fsm.ClusterWrite, "confirmClock",
			"Confirm the leader's time, or take the cluster's time back to it", rest.HandleOptionalJSON(confirmClock)),
		rest.Get("/v1/cluster/gossip", fsm.ClusterWrite, "getGossip", "Get the gossip key", rest.Handle(getGossip)).
			Audited(fsm.ReadGossipAction),
		rest.Post("/v1/cluster/gossip/rotate", fsm.ClusterWrite, "rotateGossip",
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
		ExpectedManagers: expectedManagers(s, v),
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

// expectedManagers returns the planned number of managers while some have not joined, and otherwise 0. The
// removal of a manager ends the plan, which may stay in the configuration for ever.
func expectedManagers(s backend.Status, v *fsm.View) int {
	if len(s.Members) >= s.Expected {
		return 0
	}

	for c := range v.Certificates.All() {
		if slices.Contains(c.Roles, fsm.RoleManager) && !v.Nodes.Has(c.Node) {
			return 0
		}
	}

	return s.Expected
}

func getCluster(c *rest.Call) (ClusterState, error) {
	state := clusterState(c.API, c.View)
	state.Proxies = showProxies(c.API, c.View)

	return state, nil
}

// findMember returns the manager with an id or a name.
func findMember(c *rest.Call, ref string) (backend.Member, error) {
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
		m, err := findMember(c, in.To)
		if err != nil {
			return ClusterState{}, err
		}
		to = m.ID
	} else if voters := c.Cluster.Status().Voters(); len(voters) == 1 {
		to = heirOf(c, voters[0].ID).ID
	}

	if err := c.Cluster.TransferLeadership(c.Context(), to); err != nil {
		return ClusterState{}, err
	}
	if _, err := c.Apply(&command.TransferLeadership{To: to}); err != nil {
		return ClusterState{}, notAuditedError(err, "leadership was transferred")
	}

	return clusterState(c.API, c.View), nil
}

func removeMember(c *rest.Call) error {
	m, err := findMember(c, c.PathParam("member"))
	if err != nil {
		return err
	}
	if err := c.Cluster.RemoveMember(c.Context(), m.ID); err != nil {
		return err
	}
	if _, err := c.Apply(&command.RemoveMember{ID: m.ID}); err != nil {
		return notAuditedError(err, "the manager was removed from the cluster")
	}

	return nil
}

// notAuditedError returns the error for an action that succeeded but could not be recorded in the
// audit trail.
func notAuditedError(err error, what string) error {
	return fsm.Errorf(fsm.OutcomeUnknown, "%s, but the audit event could not be recorded: %v", what, err)
}
