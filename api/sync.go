package api

import (
	"encoding/json"
	"time"

	"bcm/api/listing"
	"bcm/api/naming"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/grid"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
)

// SyncState is the synchronisation status of a SEP sesam server.
type SyncState struct {
	Meta
	Node    string     `json:"node" doc:"Name of the server"`
	Mode    string     `json:"cluster_mode"`
	Status  string     `json:"status" doc:"in-step, syncing, failing, drift, unreachable or standalone"`
	Wanted  uint64     `json:"wanted_revision"`
	Reached uint64     `json:"reached_revision"`
	At      *time.Time `json:"reached_at"`
	Drift   int        `json:"drift" doc:"Number of objects that currently differ"`
	Error   string     `json:"error" doc:"Why the last attempt failed, or why the server is unreachable"`
	RetryAt *time.Time `json:"retry_at" doc:"When the next attempt follows after a failure"`
	Waiting int        `json:"waiting_passwords" doc:"Number of users whose new password the server does not have yet"`
}

// SyncStep is a change that would bring a server closer to the state that the cluster wants.
type SyncStep struct {
	Do     string    `json:"do" doc:"create, change, disable or remove"`
	Kind   string    `json:"kind" doc:"user, group, external-group, credential or acl"`
	Name   string    `json:"name"`
	Fields []string  `json:"fields" doc:"Fields that differ"`
	Wanted *SyncFact `json:"wanted" doc:"Desired state; null if the object is to be removed"`
	Found  *SyncFact `json:"found" doc:"Current state; null if the server lacks the object"`
	ChangedThere
	Refused bool `json:"refused" doc:"Whether the server refused the change or did not apply it; it is retried at retry_at"`
}

// ChangedThere says when and by whom an object was changed on a server, if the server reports
// it.
type ChangedThere struct {
	ChangedAt *time.Time `json:"changed_at" doc:"When the object was changed on the server; null if unknown"`
	ChangedBy *string    `json:"changed_by" doc:"Who changed the object on the server; null if unknown"`
}

func changedThere(at fsm.Time, by string) ChangedThere {
	c := ChangedThere{ChangedAt: moment(at)}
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

	Directory *Directory `json:"directory,omitempty" doc:"For a credential: the directory"`
}

// SyncDiff lists the differences between a server and the cluster.
type SyncDiff struct {
	Node     string     `json:"node" doc:"Name of the server"`
	Mode     string     `json:"cluster_mode" doc:"standalone or managed; for a standalone server, the steps show what managed mode would change"`
	Revision uint64     `json:"revision"`
	Steps    []SyncStep `json:"steps"`
	TakeOver []string   `json:"take_over" doc:"Users, groups and external groups that exist only on the server, and that take_over would add to the cluster"`
	Stale    bool       `json:"stale" doc:"Whether the server is unreachable, so that the differences may be outdated"`
}

// SyncInput starts a synchronisation of servers.
type SyncInput struct {
	Nodes  []string `json:"nodes,omitempty" doc:"Ids or names of servers; default all managed ones"`
	DryRun bool     `json:"dry_run,omitempty" doc:"Only report what would change"`
}

// SyncAnswer lists the changes that a synchronisation makes, or would make.
type SyncAnswer struct {
	Diffs []SyncDiff `json:"diffs"`
}

// Values of [SyncState].Status.
const (
	syncAlone   = "standalone"
	syncAway    = "unreachable"
	syncFailing = "failing"
	syncBusy    = "syncing"
	syncDrift   = "drift"
	syncInStep  = "in-step"
)

func syncStatus(v *fsm.View, s *sesamstate.SesamServer) string {
	switch {
	case s.Mode == sesamstate.Standalone:
		return syncAlone
	case !s.Reachable():
		return syncAway
	case s.Sync.Failures > 0:
		return syncFailing
	case len(s.Sync.Drift) > 0:
		return syncDrift
	case !s.Sync.Compared(sesamsync.Revision(v.Tables)) || v.Jobs.Count("sync", s.ID) > 0:
		return syncBusy
	}
	return syncInStep
}

func serverMeta(s *sesamstate.SesamServer) *fsm.Meta { return &s.Meta }

func showSync(_ *API, v *fsm.View, s *sesamstate.SesamServer) SyncState {
	out := SyncState{Meta: metaOf(&s.Meta), Node: naming.Node(v, s.ID), Mode: string(s.Mode), Status: syncStatus(v, s), Reached: s.Sync.Reached,
		At: moment(s.Sync.At), Error: s.Sync.Error, RetryAt: moment(s.Sync.RetryAt)}
	if s.Error != "" {
		out.Error = s.Error
	}
	if s.Mode == sesamstate.Managed {
		out.Wanted, out.Drift, out.Waiting = sesamsync.Revision(v.Tables), len(sesamsync.Differences(v, s)), v.Passwords.Count("waiting", s.ID)
	}
	return out
}

// syncNoun defines the synchronisation of SEP sesam servers.
func syncNoun() noun[sesamstate.SesamServer, SyncState] {
	return noun[sesamstate.SesamServer, SyncState]{
		name: "sync", right: access.NodesRead, id: "listSync", says: "List the sync status of SEP sesam servers",
		table: func(v *fsm.View) fsm.Table[sesamstate.SesamServer] { return v.Servers },
		meta:  serverMeta,
		show:  showSync,
		sort:  "node",
		filters: []listing.Filter[sesamstate.SesamServer]{
			{Name: "cluster_mode", Says: "Standalone servers keep their own configuration; the cluster configures managed ones", Known: words([]sesamstate.ClusterMode{sesamstate.Standalone, sesamstate.Managed}), Index: "mode",
				Has: func(s *sesamstate.SesamServer, key string) bool { return string(s.Mode) == key }},
		},
		orders: []listing.Order[sesamstate.SesamServer]{
			listing.ByText("node", func(v *fsm.View, s *sesamstate.SesamServer) string { return naming.Node(v, s.ID) }),
			listing.ByText("status", syncStatus),
			listing.ByChange(serverMeta),
		},
		texts: func(v *fsm.View, q string) func(*sesamstate.SesamServer) bool {
			names := naming.Matching(v.Nodes, q, func(n *grid.Node) string { return n.ID }, func(n *grid.Node) string { return n.Name })
			return func(s *sesamstate.SesamServer) bool { return names[s.ID] }
		},
		routes: []route{
			post("/v1/sync", access.UsersWrite, "runSync", "Sync managed servers now", take(runSync)),
			get("/v1/sync/{node}/diff", access.UsersRead, "getSyncDiff", "Compare a server with the cluster's configuration", read(syncDiff)),
			get("/v1/sync/conflicts", access.UsersRead, "listConflicts", "List sync conflicts", read(listConflicts)),
			post("/v1/sync/conflicts/resolve", access.UsersWrite, "resolveConflict", "Resolve a sync conflict", take(resolveConflict)),
		},
	}
}

// diffOf returns the differences between a server and the cluster that the user may see.
func (c *call) diffOf(s *sesamstate.SesamServer) SyncDiff {
	v := c.view
	out := SyncDiff{Node: naming.Node(v, s.ID), Mode: string(s.Mode), Revision: sesamsync.Revision(v.Tables), Steps: []SyncStep{}, TakeOver: []string{}, Stale: !s.Reachable()}
	for _, step := range sesamsync.Differences(v, s) {
		if !c.seesNamed(step.Kind, step.Name) {
			continue
		}
		one := SyncStep{Do: string(step.Do), Kind: string(step.Kind), Name: step.Name, Fields: some(step.Fields), Found: showFacts(step.Was), Refused: step.Refused}
		if m, ok := v.RemoteObject(s.ID, step.Kind, step.Name); ok {
			one.ChangedThere = changedThere(m.Changed, m.ChangedBy)
			if step.Do == fsm.DisableStep && sesamsync.Takeable(v.Tables, s, m) {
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
	out := &SyncFact{Enabled: f.Enabled, Groups: some(f.Groups), Comment: f.Comment, Rights: some(f.Rights)}
	if f.Directory != nil {
		d := showDirectory(f.Directory)
		out.Directory = &d
	}
	return out
}

func (c *call) serverOf(ref string) (*sesamstate.SesamServer, error) {
	n, err := find(c.view.Nodes, "node", ref)
	if err != nil {
		return nil, err
	}
	s, ok := c.view.Servers.Get(n.ID)
	if !ok {
		return nil, fsm.Errorf(fsm.Conflict, "node %s is not a SEP sesam server", n.Name)
	}
	return s, nil
}

func syncDiff(c *call) (SyncDiff, error) {
	s, err := c.serverOf(c.param("node"))
	if err != nil {
		return SyncDiff{}, err
	}
	return c.diffOf(s), nil
}

// runSync synchronises servers at once. That includes servers that wait after a failure, and
// servers whose drift is otherwise only reported.
func runSync(c *call, in *SyncInput) (SyncAnswer, error) {
	out := SyncAnswer{Diffs: []SyncDiff{}}
	var all []*sesamstate.SesamServer
	for _, ref := range in.Nodes {
		s, err := c.serverOf(ref)
		if err != nil {
			return out, err
		}
		if s.Mode != sesamstate.Managed && !in.DryRun {
			return out, fsm.Errorf(fsm.Conflict, "server %s is standalone; change its mode to managed first", naming.Node(c.view, s.ID))
		}
		all = append(all, s)
	}
	if len(in.Nodes) == 0 {
		for s := range c.view.Servers.By("mode", string(sesamstate.Managed)) {
			all = append(all, s)
		}
	}
	for _, s := range all {
		out.Diffs = append(out.Diffs, c.diffOf(s))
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
	_, err := c.apply(&sesamcmd.RetrySync{IDs: ids})
	return out, err
}

// document parses the JSON of an object on a server. It returns an empty map for invalid JSON.
func document(doc []byte) map[string]any {
	var out map[string]any
	if json.Unmarshal(doc, &out) != nil {
		return map[string]any{}
	}
	return out
}

// Conflict is an object that differs between the cluster and SEP sesam servers. A user decides
// which version is right.
type Conflict struct {
	Kind   string         `json:"kind" doc:"user, group, external-group, credential or acl"`
	Name   string         `json:"name"`
	Fields []string       `json:"fields" doc:"Fields that differ; exists if one side lacks the object"`
	Index  uint64         `json:"index" doc:"Version of the conflict; send it with your decision to detect later changes"`
	Sides  []ConflictSide `json:"sides" doc:"The versions of the object, that of the cluster first"`
}

// ConflictSide is one version of the object in a conflict.
type ConflictSide struct {
	Origin string    `json:"origin" doc:"cluster, or the name of a SEP sesam server"`
	Facts  *SyncFact `json:"facts" doc:"Null if this side lacks the object"`
	ChangedThere
}

// Conflicts is the list of all conflicts.
type Conflicts struct {
	Items []Conflict `json:"items"`
	Total int        `json:"total"`
}

// ConflictDecision selects the version that resolves a conflict.
type ConflictDecision struct {
	Kind  string `json:"kind"`
	Name  string `json:"name"`
	Take  string `json:"take" doc:"Version to keep: cluster, or the id or name of a SEP sesam server"`
	Index uint64 `json:"index,omitempty" doc:"Index of the conflict that you saw; if absent, the current conflict is resolved"`
}

// ConflictAnswer is the result of resolving a conflict.
type ConflictAnswer struct {
	Kind  string `json:"kind"`
	Name  string `json:"name"`
	Taken string `json:"taken" doc:"The version that was kept"`
	Left  int    `json:"left" doc:"Number of remaining conflicts"`
}

// conflicts returns the conflicts that the user may see.
func (c *call) conflicts() []Conflict {
	all := []Conflict{}
	for _, d := range sesamsync.SyncConflicts(c.view.Tables) {
		if c.seesNamed(d.Kind, d.Name) {
			all = append(all, showConflict(c.view, d))
		}
	}
	return all
}

// seesNamed reports whether access lists let the user see the objects of this kind and name on
// SEP sesam servers.
func (c *call) seesNamed(kind fsm.RemoteKind, name string) bool {
	return c.sees(&sesamstate.RemoteObject{Kind: kind, Observed: fsm.Observed{Name: name}})
}

func showConflict(v *fsm.View, d *sesamstate.SyncConflict) Conflict {
	out := Conflict{Kind: string(d.Kind), Name: d.Name, Fields: some(d.Fields), Index: d.Index}
	for _, s := range d.Sides {
		side := ConflictSide{Origin: s.Origin, Facts: showFacts(s.Facts), ChangedThere: changedThere(s.Changed, s.ChangedBy)}
		if s.Origin != access.OriginCluster {
			side.Origin = naming.Node(v, s.Origin)
		}
		out.Sides = append(out.Sides, side)
	}
	return out
}

func listConflicts(c *call) (Conflicts, error) {
	all := c.conflicts()
	return Conflicts{Items: all, Total: len(all)}, nil
}

func resolveConflict(c *call, in *ConflictDecision) (ConflictAnswer, error) {
	if _, err := c.apply(&sesamcmd.ResolveConflict{Kind: fsm.RemoteKind(in.Kind), Name: in.Name, Take: in.Take, Index: in.Index}); err != nil {
		return ConflictAnswer{}, err
	}
	return ConflictAnswer{Kind: in.Kind, Name: in.Name, Taken: in.Take, Left: len(c.conflicts())}, nil
}
