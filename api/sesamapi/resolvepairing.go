package sesamapi

import (
	"cmp"
	"slices"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

const allServers = "*"

// planPairings plans one command for all objects, so that all of them are decided, or none.
func (r *resolution) planPairings() error {
	refs := slices.Concat(r.in.Link, r.in.Local)
	batch := &command.PairObjects{Kind: r.kind, Local: len(r.in.Local) > 0}
	servers, err := r.findServers(refs)
	if err := cmp.Or(err, machine.CheckVersion(r.View, batch)); err != nil {
		return err
	}

	for _, s := range servers {
		if err := r.addTargets(batch, s, !r.in.All && !slices.Contains(refs, allServers)); err != nil {
			return err
		}
	}

	for _, name := range r.names {
		isIt := func(t DecisionTarget) bool { return fsm.FoldName(t.Name) == fsm.FoldName(name) }
		if !slices.ContainsFunc(r.answer.Decided, isIt) && !slices.ContainsFunc(r.answer.Skipped, isIt) {
			return fsm.Errorf(fsm.NotFound, `no server has an undecided %s %q; see "bcm server sync conflicts"`,
				r.kind, name)
		}
	}

	if len(batch.Objects) == 0 {
		return nil
	}

	r.trial, r.commands = r.Rehearsal(), []fsm.Command{batch}
	_, err = r.trial.Apply(batch)
	return err
}

// findServers keeps the order of refs: if the cluster lacks a user, it imports the first server's.
func (r *resolution) findServers(refs []string) (all []*fsm.SesamServer, _ error) {
	for _, ref := range fsm.Without(refs, []string{allServers}) {
		s, err := findServer(r.Call, ref)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}

	for s := range r.View.Servers.All() {
		if slices.Contains(refs, allServers) && !s.Disabled && !slices.Contains(all, s) {
			all = append(all, s)
		}
	}

	return all, nil
}

func (r *resolution) addTargets(batch *command.PairObjects, s *fsm.SesamServer, isNamed bool) error {
	names, alike := r.names, sesamsync.ObjectsByFoldedName(r.View.Tables, s.ID, r.kind)
	if !isNamed {
		names = r.undecidedOn(s)
	}

	for _, name := range names {
		shown, twins := DecisionTarget{Name: name, Server: r.View.NodeName(s.ID)}, alike[fsm.FoldName(name)]
		if len(twins) > 1 && !batch.Local && !slices.Contains(r.names, name) {
			shown.Reason = "the server has this name in several spellings; decide about each by its exact name"
			r.answer.Skipped = append(r.answer.Skipped, shown)
			continue
		}

		target := command.PairingTarget{Server: s.ID, Name: name}
		for _, m := range twins {
			if m.Name == name || len(twins) == 1 {
				target.Remote = m.Remote
			}
		}

		one := &command.PairObjects{Kind: r.kind, Local: batch.Local, Objects: []command.PairingTarget{target}}
		accepted, err := r.try(one, shown, isNamed)
		if err != nil {
			return err
		}
		if accepted {
			batch.Objects = append(batch.Objects, target)
		}
	}

	return nil
}

// undecidedOn returns the names on a server that all or * stands for. They never undo an earlier decision.
func (r *resolution) undecidedOn(s *fsm.SesamServer) (names []string) {
	t := r.View.Tables
	for _, m := range sesamsync.RemoteObjectsOf(t, s.ID, r.kind) {
		l, _ := t.PairingTo(m)
		isOpenByName := !r.in.All && (fsm.ValueOf(l).DoubtPassword || sesamsync.CanTakeOver(t, s, m))
		if isOpenByName || fsm.ValueOf(l).DoubtPassword && len(r.in.Link) > 0 || sesamsync.IsUndecided(t, s, m) {
			names = append(names, m.Name)
		}
	}

	// An account that may still work is dismissed only if the request names the user or the server.
	endsUnseen := len(r.in.Local) > 0 && (!r.in.All || !slices.Contains(r.in.Local, allServers))
	for _, d := range s.Sync.Drift {
		waits := d.Held == fsm.HeldTakeOver && r.kind != fsm.ServerUser && r.kind != fsm.ServerGroup
		if d.Kind == r.kind && (waits || d.Held == fsm.HeldUnpaired || d.Held == fsm.HeldUnseen && endsUnseen) {
			names = append(names, d.Name)
		}
	}

	isAsked := make(map[string]bool)
	for _, name := range r.names {
		isAsked[fsm.FoldName(name)] = true
	}

	return slices.DeleteFunc(table.SortedSet(names), func(name string) bool {
		return !r.in.All && !isAsked[fsm.FoldName(name)] || !seesRemoteObject(r.Call, s.ID, r.kind, name)
	})
}
