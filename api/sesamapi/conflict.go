package sesamapi

import (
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

	// Fields that differ; exists if one side lacks the object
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
}

// Conflicts is the list of all conflicts.
type Conflicts struct {
	Items []Conflict `json:"items"`
	Total int        `json:"total"`
}

// ConflictDecision selects the version that resolves a conflict.
type ConflictDecision struct {
	Kind string `json:"kind"`
	Name string `json:"name"`

	// Version to keep: cluster, or the id or name of a SEP sesam server
	Take string `json:"take"`

	// Index of the conflict that you saw; if absent, the current conflict is resolved
	Index uint64 `json:"index,omitempty"`
}

// ConflictAnswer is the result of resolving a conflict.
type ConflictAnswer struct {
	Kind string `json:"kind"`
	Name string `json:"name"`

	// The version that was kept
	Taken string `json:"taken"`

	// Number of remaining conflicts
	Left int `json:"left"`
}

// visibleConflicts returns the conflicts that the user may see.
func visibleConflicts(c *rest.Call) []Conflict {
	all := []Conflict{}
	for _, d := range sesamsync.SyncConflicts(c.View.Tables) {
		if seesRemoteObject(c, d.Kind, d.Name) {
			all = append(all, showConflict(c.View, d))
		}
	}

	return all
}

// seesRemoteObject reports whether access lists let the user see the objects of this kind and name
// on SEP sesam servers.
func seesRemoteObject(c *rest.Call, kind fsm.RemoteKind, name string) bool {
	return c.Sees(&fsm.RemoteObject{Kind: kind, Observed: fsm.Observed{Name: name}})
}

func showConflict(v *fsm.View, d *fsm.SyncConflict) Conflict {
	out := Conflict{
		Kind:   string(d.Kind),
		Name:   d.Name,
		Fields: model.List(d.Fields),
		Index:  d.Index,
	}

	for _, s := range d.Sides {
		side := ConflictSide{
			Origin:       s.Origin,
			Facts:        showFacts(s.Facts),
			ChangedThere: showRemoteChange(s.Changed, s.ChangedBy),
		}
		if s.Origin != fsm.OriginCluster {
			side.Origin = model.NodeName(v, s.Origin)
		}

		out.Sides = append(out.Sides, side)
	}

	return out
}

func listConflicts(c *rest.Call) (Conflicts, error) {
	all := visibleConflicts(c)
	return Conflicts{Items: all, Total: len(all)}, nil
}

func resolveConflict(c *rest.Call, in *ConflictDecision) (ConflictAnswer, error) {
	_, err := c.Apply(&command.ResolveConflict{
		Kind:   fsm.RemoteKind(in.Kind),
		Name:   in.Name,
		Winner: in.Take,
		Index:  in.Index,
	})
	if err != nil {
		return ConflictAnswer{}, err
	}

	return ConflictAnswer{
		Kind:  in.Kind,
		Name:  in.Name,
		Taken: in.Take,
		Left:  len(visibleConflicts(c)),
	}, nil
}
