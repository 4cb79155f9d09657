package sesamapi

import (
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

	// in-step, syncing, failing, drift, waiting (for passwords), unreachable, standalone or disabled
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
}

// SyncStep is a change that would bring a server closer to the state that the cluster wants.
type SyncStep struct {
	// create, change, disable or remove
	Do string `json:"do"`

	// user, group, external-group, credential or acl
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Fields that differ
	Fields []string `json:"fields"`

	// Desired state; null if the object is to be removed
	Wanted *SyncFact `json:"wanted"`

	// Current state; null if the server lacks the object
	Found *SyncFact `json:"found"`

	ChangedThere

	// Whether the server refused the change or did not apply it; it is retried at retry_at
	Refused bool `json:"refused"`
}

// ChangedThere says when and by whom an object was changed on a server, if the server reports
// it.
type ChangedThere struct {
	// Time of the change on the server; null if unknown
	ChangedAt *time.Time `json:"changed_at"`

	// Author of the change on the server; null if unknown
	ChangedBy *string `json:"changed_by"`
}

func showRemoteChange(at table.Time, by string) ChangedThere {
	c := ChangedThere{ChangedAt: model.TimeOrNil(at)}
	if by != "" {
		c.ChangedBy = &by
	}
	return c
}

// SyncFact has the fields of an object that the cluster synchronises.
type SyncFact struct {
	Enabled bool     `json:"enabled"`
	Groups  []string `json:"groups"`
	Comment string   `json:"comment"`
	Rights  []string `json:"rights"`

	// For a credential: the directory
	Directory *Directory `json:"directory,omitempty"`
}

// SyncDiff lists the differences between a server and the cluster.
type SyncDiff struct {
	// Name of the server
	Node string `json:"node"`

	// standalone or managed; for a standalone server, the steps show what managed mode would change
	Mode string `json:"cluster_mode"`

	Revision uint64     `json:"revision"`
	Steps    []SyncStep `json:"steps"`

	// Users, groups and external groups that exist only on the server, and that take_over would add
	// to the cluster
	TakeOver []string `json:"take_over"`

	// Enabled users whose password the server does not have; they must set it again
	MissingPasswords []string `json:"missing_passwords,omitempty"`

	// Withdrawals of access that wait while the server is disabled, unreachable or in maintenance, in words
	Missed []string `json:"missed_withdrawals,omitempty"`

	// Whether the server is unreachable, so that the differences may be outdated
	Stale bool `json:"stale"`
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
	switch {
	case s.Disabled:
		return string(fsm.Disabled)
	case s.Mode == fsm.Standalone:
		return rest.SyncStandalone
	case !s.Reachable() || sesamsync.HasLostUsers(v.Tables, s):
		return rest.SyncUnreachable
	case s.Sync.Failures > 0:
		return rest.SyncFailing
	case len(s.Sync.Drift) > 0:
		return rest.SyncDrift
	case !s.Sync.Compared(sesamsync.Revision(v.Tables)) || v.Jobs.Count("sync", s.ID) > 0,
		len(sesamsync.Differences(v, s)) > 0:
		return rest.SyncRunning
	}

	if lacking, _ := sesamsync.UsersLackingPassword(v.Tables, s.ID); len(lacking) > 0 {
		return "waiting"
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
	}

	return out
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
				"Compare a server with the cluster's configuration", rest.Handle(syncDiff)),
			rest.Get("/v1/sync/conflicts", fsm.UsersRead, "listConflicts", "List sync conflicts",
				rest.Handle(listConflicts)),
			rest.Post("/v1/sync/conflicts/resolve", fsm.UsersWrite, "resolveConflict",
				"Resolve a sync conflict", rest.HandleJSON(resolveConflict)),
		},
	}
}

// visibleDiff returns the differences between a server and the cluster that the user may see.
func visibleDiff(c *rest.Call, s *fsm.SesamServer) SyncDiff {
	v := c.View
	out := SyncDiff{
		Node:     model.NodeName(v, s.ID),
		Mode:     string(s.Mode),
		Revision: sesamsync.Revision(v.Tables),
		Steps:    []SyncStep{},
		TakeOver: []string{},
		Stale:    !s.Reachable(),
	}

	for _, w := range sesamsync.MissedWithdrawals(v, s) {
		if seesRemoteObject(c, w.Kind, w.Name) {
			out.Missed = append(out.Missed, w.String())
		}
	}

	_, out.MissingPasswords = sesamsync.UsersLackingPassword(v.Tables, s.ID)
	for _, step := range sesamsync.Differences(v, s) {
		if !seesRemoteObject(c, step.Kind, step.Name) {
			continue
		}

		one := SyncStep{
			Do:      string(step.Do),
			Kind:    string(step.Kind),
			Name:    step.Name,
			Fields:  model.List(step.Fields),
			Found:   showFacts(step.Was),
			Refused: step.Refused,
		}

		if m, ok := v.RemoteObject(s.ID, step.Kind, step.Name); ok {
			one.ChangedThere = showRemoteChange(m.Changed, m.ChangedBy)
			if step.Do == fsm.DisableStep && sesamsync.CanTakeOver(v.Tables, s, m) {
				out.TakeOver = append(out.TakeOver, string(step.Kind)+"/"+step.Name)
			}
		}

		if step.Do != fsm.RemoveStep {
			one.Wanted = showFacts(&step.Facts)
		}

		out.Steps = append(out.Steps, one)
	}

	return out
}

func showFacts(f *fsm.Facts) *SyncFact {
	if f == nil {
		return nil
	}

	out := &SyncFact{
		Enabled: f.Enabled,
		Groups:  model.List(f.Groups),
		Comment: f.Comment,
		Rights:  model.List(f.Rights),
	}

	if f.Directory != nil {
		d := showDirectory(f.Directory)
		out.Directory = &d
	}

	return out
}

func syncDiff(c *rest.Call) (SyncDiff, error) {
	s, err := findServer(c, c.PathParam("node"))
	if err != nil {
		return SyncDiff{}, err
	}
	return visibleDiff(c, s), nil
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
