package sesamapi

import (
	"slices"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

// adviser finds the decisions that would help in a conflict, and that a rehearsal has accepted.
type adviser struct {
	*rest.Call
	pairable map[string]bool // by the id of the server's object
}

func newAdviser(c *rest.Call, conflicts []*fsm.SyncConflict) *adviser {
	namesakes := make(map[fsm.RemoteKind][]command.PairingTarget)
	for _, d := range conflicts {
		for _, side := range d.Sides {
			m, exists := c.View.RemoteObject(side.Origin, d.Kind, d.Name)
			isUncertain := side.Held == fsm.HeldUnpaired || side.Held == fsm.HeldDoubt && d.Kind == fsm.ServerUser
			if isUncertain || exists && !side.HasDrifted && sesamsync.IsNamesake(c.View.Tables, m) {
				namesakes[d.Kind] = append(namesakes[d.Kind], command.PairingTarget{Server: side.Origin, Name: d.Name})
			}
		}
	}

	a := &adviser{c, make(map[string]bool)}
	for kind, targets := range namesakes {
		a.tryPairings(kind, targets)
	}

	return a
}

// tryPairings halves the targets until it finds the refused ones. A rehearsal for each would take too long.
func (a *adviser) tryPairings(kind fsm.RemoteKind, targets []command.PairingTarget) {
	if a.accepts(&command.PairObjects{Kind: kind, Objects: targets}) {
		for _, t := range targets {
			a.pairable[fsm.RemoteObjectID(t.Server, kind, t.Name)] = true
		}
	} else if half := len(targets) / 2; half > 0 {
		a.tryPairings(kind, targets[:half])
		a.tryPairings(kind, targets[half:])
	}
}

func (a *adviser) accepts(cmd fsm.Command) bool {
	if !a.Access.May(fsm.UsersWrite) {
		return false
	}

	_, err := a.Rehearsal().Apply(cmd)
	return err == nil
}

func (a *adviser) decisionsFor(d *fsm.SyncConflict, side fsm.ConflictSide) (all []string) {
	if takeHelps(d, side.Origin) &&
		a.accepts(&command.ResolveConflict{Kind: d.Kind, Name: d.Name, Winner: side.Origin}) {
		all = append(all, "take")
	}

	switch target := []command.PairingTarget{{Server: side.Origin, Name: d.Name}}; {
	case side.Origin == fsm.OriginCluster || side.Held == fsm.HeldUpgrade:
	case a.pairable[fsm.RemoteObjectID(side.Origin, d.Kind, d.Name)]:
		return append(all, "link", "local")
	case a.accepts(&command.PairObjects{Kind: d.Kind, Objects: target, Local: true}):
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
	if held == fsm.HeldDoubt {
		return kind == fsm.ServerACL // the decision is about the user
	}
	if held == fsm.HeldUnpaired {
		return kind == fsm.ServerUser || kind == fsm.ServerGroup
	}
	return held == fsm.HeldNameTaken || held == fsm.HeldUnreadable || held == fsm.HeldUnseen ||
		held == fsm.HeldRenamed || held == fsm.HeldUpgrade || held == fsm.HeldPassword
}
