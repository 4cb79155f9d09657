package sesamapi

import (
	"slices"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// Conflict is an object that differs between the cluster and SEP sesam servers. A user decides
// which version is right.
type Conflict struct {
	// user, group, external-group, credential or acl
	Kind string `json:"kind"`

	Name string `json:"name"`

	// Id of the cluster's user, group or credential, or the name of its external group or list
	Object string `json:"object,omitempty"`

	// Fields that differ; exists if one side lacks the object, unlinked for a namesake
	Fields []string `json:"fields"`

	// Version of the conflict; send it with your decision to detect later changes
	Index uint64 `json:"index"`

	// The versions of the object, that of the cluster first
	Sides []ConflictSide `json:"sides"`
}

// ConflictSide is one version of the object in a conflict.
type ConflictSide struct {
	// cluster, or the name of a SEP sesam server
	Origin string `json:"origin"`

	// Null if this side lacks the object
	Facts *SyncFact `json:"facts"`

	ChangedThere
	Hold

	// Decisions that you can make with this origin: take, link or local
	Decisions []string `json:"decisions,omitempty"`
}

// Conflicts is the list of all conflicts.
type Conflicts struct {
	Items []Conflict `json:"items"`
	Total int        `json:"total"`
}

// visibleConflicts returns the conflicts that the user may see.
func visibleConflicts(c *rest.Call) []*fsm.SyncConflict {
	return slices.DeleteFunc(sesamsync.SyncConflicts(c.View.Tables), func(d *fsm.SyncConflict) bool {
		return slices.ContainsFunc(d.Sides, func(s fsm.ConflictSide) bool {
			return !seesRemoteObject(c, s.Origin, d.Kind, d.Name)
		})
	})
}

// seesRemoteObject reports whether access lists let the user see an object of a SEP sesam server.
func seesRemoteObject(c *rest.Call, server string, kind fsm.RemoteKind, name string) bool {
	return c.Sees(&fsm.RemoteObject{Server: server, Kind: kind, Observed: fsm.Observed{Name: name}})
}

func showConflict(c *rest.Call, d *fsm.SyncConflict) Conflict {
	out := Conflict{
		Kind:   string(d.Kind),
		Name:   d.Name,
		Fields: model.List(d.Fields),
		Index:  d.Index,
		Object: d.Object,
	}

	for _, s := range d.Sides {
		side := ConflictSide{
			Origin:       s.Origin,
			Facts:        showFacts(s.Facts),
			ChangedThere: showRemoteChange(s.Changed, s.ChangedBy),
			Hold:         showHold(s.Held),
			Decisions:    decisionsFor(c, d, s),
		}
		if s.Origin != fsm.OriginCluster {
			side.Origin = model.NodeName(c.View, s.Origin)
		}

		out.Sides = append(out.Sides, side)
	}

	return out
}

// decisionsFor returns the decisions for a side that would help, and that a rehearsal has accepted.
func decisionsFor(c *rest.Call, d *fsm.SyncConflict, side fsm.ConflictSide) (all []string) {
	accepts := func(cmd fsm.Command) bool {
		_, err := c.Rehearsal().Apply(cmd)
		return err == nil
	}

	if takeHelps(d, side.Origin) && accepts(&command.ResolveConflict{Kind: d.Kind, Name: d.Name, Winner: side.Origin}) {
		all = append(all, "take")
	}
	if side.Origin == fsm.OriginCluster || side.Held == fsm.HeldUpgrade {
		return all
	}

	target := []command.LinkTarget{{Server: side.Origin, Name: d.Name}}
	m, exists := c.View.RemoteObject(side.Origin, d.Kind, d.Name)
	isNamesake := side.Held == fsm.HeldUnlinked || exists && !side.HasDrifted && sesamsync.IsNamesake(c.View.Tables, m)

	switch {
	case isNamesake && accepts(&command.LinkObjects{Kind: d.Kind, Objects: target}):
		return append(all, "link", "local")
	case accepts(&command.LinkObjects{Kind: d.Kind, Objects: target, Local: true}):
		return append(all, "local")
	}

	return all
}

// takeHelps reports whether taking an origin's version settles at least one server's part in a conflict.
func takeHelps(d *fsm.SyncConflict, origin string) bool {
	return slices.ContainsFunc(d.Sides, func(s fsm.ConflictSide) bool {
		isConcerned := origin == fsm.OriginCluster || origin == s.Origin
		return s.Origin != fsm.OriginCluster && isConcerned && !outlastsTake(d.Kind, s.Held)
	})
}

// outlastsTake reports whether a conflict stays, whichever version is taken.
func outlastsTake(kind fsm.RemoteKind, held fsm.HoldReason) bool {
	if held == fsm.HeldUnlinked {
		return kind == fsm.ServerUser || kind == fsm.ServerGroup
	}
	return slices.Contains([]fsm.HoldReason{fsm.HeldNameTaken, fsm.HeldUnreadable, fsm.HeldUnseen, fsm.HeldUpgrade}, held)
}

func listConflicts(c *rest.Call) (Conflicts, error) {
	all := []Conflict{}
	for _, d := range visibleConflicts(c) {
		all = append(all, showConflict(c, d))
	}

	return Conflicts{Items: all, Total: len(all)}, nil
}
