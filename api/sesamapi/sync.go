package sesamapi

import (
	"slices"
	"time"

	"bcm/api/listing"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// SyncState is the synchronisation status of a SEP sesam server.
type SyncState struct {
	rest.Meta

	// Name of the server
	Node string `json:"node"`

	Mode string `json:"cluster_mode"`

	// in-step, syncing, failing, drift, waiting (for passwords), partial (see unsynced),
	// unreachable, standalone or disabled
	Status string `json:"status"`

	Wanted  uint64     `json:"wanted_revision"`
	Reached uint64     `json:"reached_revision"`
	At      *time.Time `json:"reached_at"`

	// Number of objects that currently differ
	Drift int `json:"drift"`

	// Error of the last attempt, or the reason why the server gets no changes
	Error string `json:"error"`

	// Time of the next attempt after a failure
	RetryAt *time.Time `json:"retry_at"`

	// Number of enabled users whose password the server does not have
	Waiting int `json:"waiting_passwords"`

	// Number of withdrawals of access that wait while the server is disabled, unreachable or in maintenance
	Missed int `json:"missed_withdrawals,omitempty"`

	// Things that can't be synchronised with the server, such as users
	Unsynced []string `json:"unsynced,omitempty"`

	// Number of the server's users and groups that have the name of one of the cluster, and wait for a decision
	Namesakes int `json:"namesakes,omitempty"`
}

// SyncInput starts a synchronisation of servers.
type SyncInput struct {
	// Ids or names of servers; default all managed ones that are enabled
	Nodes []string `json:"nodes,omitempty"`

	// Only report what would change
	DryRun bool `json:"dry_run,omitempty"`
}

// SyncAnswer lists the changes that a synchronisation makes, or would make.
type SyncAnswer struct {
	Diffs []SyncDiff `json:"diffs"`
}

func syncStatus(v *fsm.View, s *fsm.SesamServer) string {
	isSeen := func(step fsm.Step) bool { return step.Held != fsm.HeldUnseen }

	switch {
	case s.Disabled:
		return string(fsm.Disabled)
	case s.Mode == fsm.Standalone:
		return rest.SyncStandalone
	case !s.Reachable() || sesamsync.HasLostUsers(v.Tables, s):
		return rest.SyncUnreachable
	case s.Sync.Failures > 0:
		return rest.SyncFailing
	case s.Sync.TakingOver:
		return rest.SyncRunning
	case slices.ContainsFunc(s.Sync.Drift, isSeen):
		return rest.SyncDrift
	case !s.Sync.Compared(sesamsync.Revision(v.Tables)) || v.Jobs.Count("sync", s.ID) > 0,
		s.Sync.Reporting || slices.ContainsFunc(sesamsync.Differences(v, s), isSeen):
		return rest.SyncRunning
	}

	switch lacking, _ := sesamsync.UsersLackingPassword(v.Tables, s.ID); {
	case len(lacking) > 0 && s.CanSync(fsm.ServerUser):
		return "waiting"
	case len(sesamsync.Unsynced(v.Tables, s)) > 0:
		return rest.SyncPartial
	}

	return rest.SyncInStep
}

func serverMeta(s *fsm.SesamServer) *table.Meta { return &s.Meta }

// ShowSync returns the synchronisation status of a server.
func ShowSync(_ *rest.API, v *fsm.View, s *fsm.SesamServer) SyncState {
	out := SyncState{
		Meta:    rest.MetaOf(&s.Meta),
		Node:    model.NodeName(v, s.ID),
		Mode:    string(s.Mode),
		Status:  syncStatus(v, s),
		Reached: s.Sync.ReachedRevision,
		At:      model.TimeOrNil(s.Sync.At),
		Error:   s.Sync.Error,
		RetryAt: model.TimeOrNil(s.Sync.RetryAt),
		Missed:  len(sesamsync.MissedWithdrawals(v, s)),
	}

	switch {
	case s.Error != "":
		out.Error = s.Error
	case sesamsync.HasLostUsers(v.Tables, s):
		out.Error = "its users can't be read: " + s.MissingCapabilities[fsm.CanUsers]
	case s.Mode == fsm.Managed && sesamsync.InMaintenance(v.Tables, s):
		out.Error = "it is in maintenance, and gets no changes until that ends"
	}

	if s.Mode == fsm.Managed {
		out.Wanted = sesamsync.Revision(v.Tables)
		out.Drift = len(sesamsync.Differences(v, s))
		lacking, _ := sesamsync.UsersLackingPassword(v.Tables, s.ID)
		out.Waiting = len(lacking)
		out.Unsynced, out.Namesakes = sesamsync.Unsynced(v.Tables, s), countNamesakes(v, s)
	}

	return out
}

func countNamesakes(v *fsm.View, s *fsm.SesamServer) (n int) {
	for l := range v.Pairings.By("server", s.ID) {
		if l.Object != "" {
			continue
		}

		m, ok := v.Paired(l)
		if ok && sesamsync.IsUndecided(v.Tables, s, m) {
			n++
		}
	}

	return n
}

// SyncNoun defines the synchronisation of SEP sesam servers.
func SyncNoun() rest.Noun[fsm.SesamServer, SyncState] {
	return rest.Noun[fsm.SesamServer, SyncState]{
		Name:        "sync",
		Right:       fsm.NodesRead,
		OperationID: "listSync",
		Summary:     "List the sync status of SEP sesam servers",
		Table:       func(v *fsm.View) table.Table[fsm.SesamServer] { return v.Servers },
		Meta:        serverMeta,
		Show:        ShowSync,
		DefaultSort: "node",
		Filters: []listing.Filter[fsm.SesamServer]{
			{
				Name:          "cluster_mode",
				Summary:       "Standalone servers keep their own configuration; the cluster configures managed ones",
				AllowedValues: rest.Strings([]fsm.ClusterMode{fsm.Standalone, fsm.Managed}),
				Index:         "mode",
				Has:           func(s *fsm.SesamServer, key string) bool { return string(s.Mode) == key },
			},
		},
		Orders: []listing.Order[fsm.SesamServer]{
			listing.ByComputedText("node", func(v *fsm.View, s *fsm.SesamServer) string {
				return model.NodeName(v, s.ID)
			}),
			listing.ByComputedText("status", syncStatus),
			listing.ByChange(serverMeta),
		},
		MatchRelated: func(v *fsm.View, q string) func(*fsm.SesamServer) bool {
			names := model.IDsMatching(v.Nodes, q, func(n *fsm.Node) string { return n.ID }, func(n *fsm.Node) string {
				return n.Name
			})
			return func(s *fsm.SesamServer) bool { return names[s.ID] }
		},
		Routes: []rest.Route{
			rest.Post("/v1/sync", fsm.UsersWrite, "runSync", "Sync managed servers now", rest.HandleJSON(runSync)),
			rest.Get("/v1/sync/{node}/diff", fsm.UsersRead, "getSyncDiff",
				"Compare a server with the cluster's configuration", rest.Handle(syncDiff),
				rest.Param{
					Name:    "take_over",
					Kind:    "boolean",
					Summary: "Preview a take-over of a managed server, too",
				}),
			rest.Get("/v1/sync/conflicts", fsm.UsersRead, "listConflicts", "List sync conflicts",
				rest.Handle(listConflicts)),
			rest.Post("/v1/sync/conflicts/resolve", fsm.UsersWrite, "resolveConflict",
				"Resolve sync conflicts", rest.HandleJSON(resolveConflict)),
		},
	}
}

// runSync synchronises servers at once. That includes servers that wait after a failure, and
// servers whose drift is otherwise only reported.
func runSync(c *rest.Call, in *SyncInput) (SyncAnswer, error) {
	out := SyncAnswer{Diffs: []SyncDiff{}}
	var all []*fsm.SesamServer
	for _, ref := range in.Nodes {
		s, err := findServer(c, ref)
		if err != nil {
			return out, err
		}
		if s.Mode != fsm.Managed && !in.DryRun {
			return out, fsm.Errorf(fsm.Conflict, "server %s is standalone; change its mode to managed first",
				model.NodeName(c.View, s.ID))
		}

		all = append(all, s)
	}

	if len(in.Nodes) == 0 {
		for s := range c.View.Servers.By("mode", string(fsm.Managed)) {
			if !s.Disabled {
				all = append(all, s)
			}
		}
	}

	for _, s := range all {
		out.Diffs = append(out.Diffs, visibleDiff(c, s))
	}

	if in.DryRun {
		return out, nil
	}

	var ids []string
	for _, s := range all {
		ids = append(ids, s.ID)
	}

	if len(ids) == 0 {
		return out, nil
	}

	_, err := c.Apply(&command.RetrySync{IDs: ids})
	return out, err
}
