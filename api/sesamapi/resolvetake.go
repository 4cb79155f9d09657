package sesamapi

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/sesamsync"
)

func (r *resolution) planTakes() error {
	if r.in.All {
		if err := r.selectConflicts(); err != nil {
			return err
		}
	}

	for _, name := range r.names {
		conflict := fsm.ValueOf(sesamsync.SyncConflict(r.trial.View.Tables, r.kind, name))
		cmd := &command.ResolveConflict{Kind: r.kind, Name: name, Winner: r.in.Take}
		if conflict.Index <= r.View.Index { // a later index exists only in the rehearsal
			cmd.Index = conflict.Index
		}

		accepted, err := r.try(cmd, DecisionTarget{Name: name, Server: r.in.Take}, !r.in.All)
		if err != nil {
			return err
		}
		if accepted {
			r.commands = append(r.commands, cmd)
			r.noteUnsettled(&conflict)
			r.noteAccepted(name)
		}
	}

	return nil
}

// selectConflicts selects the conflicts in which the chosen origin takes part.
func (r *resolution) selectConflicts() error {
	origin := r.in.Take
	if origin != fsm.OriginCluster {
		s, err := findServer(r.Call, origin)
		if err != nil {
			return err
		}
		origin = s.ID
	}

	isChosen := func(s fsm.ConflictSide) bool { return s.Origin == origin }
	for _, d := range visibleConflicts(r.Call) {
		switch {
		case d.Kind != r.kind || !slices.ContainsFunc(d.Sides, isChosen):
		case takeHelps(d, origin):
			r.names = append(r.names, d.Name)
		default:
			r.answer.Skipped = append(r.answer.Skipped,
				DecisionTarget{d.Name, r.in.Take, `no version would end the conflict; see "bcm server sync conflicts"`})
		}
	}

	return nil
}

// noteUnsettled names the servers that don't follow the chosen version.
func (r *resolution) noteUnsettled(d *fsm.SyncConflict) {
	v := r.trial.View
	wanted, _, _ := sesamsync.WantedObject(v.Tables, d.Kind, d.Name)

	for _, side := range d.Sides {
		s, isServer := v.Servers.Get(side.Origin)
		where, stays := v.NodeName(side.Origin), outlastsTake(d.Kind, side.Held)

		switch {
		case stays && side.Held == fsm.HeldUnpaired:
			r.note("The conflict stays: %s %s on %s is not linked, and is left as it is. "+
				"If it is the cluster's, use --link %[3]s; otherwise --local %[3]s.", d.Kind, d.Name, where)
		case stays:
			r.note("The conflict about %s %s on %s stays: %s. See \"bcm server sync conflicts\".",
				d.Kind, d.Name, where, side.Held.Explain())
		case !isServer || s.Mode != fsm.Standalone || !fsm.ValueOf(side.Facts).Enabled:
		case wanted != nil && len(side.Facts.Diff(wanted)) > 0:
			r.note("The %s %s still works as before on %s, which is standalone. "+
				"Change it there, or link it with --link %[3]s and let the cluster manage the server.",
				d.Kind, d.Name, where)
		}
	}
}

// noteAccepted names the doubted accounts that the decision accepts as they are.
func (r *resolution) noteAccepted(name string) {
	v := r.View
	for _, l := range v.PairingsOf(r.kind, sesamsync.ObjectNamedLike(v.Tables, r.kind, name)) {
		m, isListed := v.Paired(l)
		if isListed && l.DoubtPassword && !r.trial.View.PairingOn(l.Server, l.Kind, l.Object).DoubtPassword {
			r.note("The account %s on %s (%s) keeps a password that bcm may not have set. Use --link %[2]s instead "+
				"to replace it.", m.Name, v.NodeName(l.Server), m.Facts.Summary())
		}
	}
}
