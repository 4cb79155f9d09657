package sesamapi

import (
	"slices"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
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

func showConflict(a *adviser, d *fsm.SyncConflict) Conflict {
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
			Decisions:    a.decisionsFor(d, s),
		}
		if s.Origin != fsm.OriginCluster {
			side.Origin = model.NodeName(a.View, s.Origin)
		}

		out.Sides = append(out.Sides, side)
	}

	return out
}

func listConflicts(c *rest.Call) (Conflicts, error) {
	all, conflicts := []Conflict{}, visibleConflicts(c)
	a := newAdviser(c, conflicts)
	for _, d := range conflicts {
		all = append(all, showConflict(a, d))
	}

	return Conflicts{Items: all, Total: len(all)}, nil
}
