package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// checkServerSync reports managed SEP sesam servers that are out of sync with the cluster. No command that
// these alerts advise may give anybody access.
func (a *collector) checkServerSync() {
	v := a.View
	for s := range v.Servers.By("mode", string(fsm.Managed)) {
		n, ok := v.Nodes.Get(s.ID)
		if !ok || n.Mode == fsm.Maintenance || !s.Reachable() { // [collector.checkNode] reports an unreachable one
			continue
		}

		p := problem{severity: warning, impact: ImpactOther, object: model.ObjectOf(v.Nodes.Name(), n.ID, n.Name)}
		refused := refusedPasswords(v, s)
		a.checkServerPasswords(s, refused, p)

		switch {
		case sesamsync.HasLostUsers(v.Tables, s):
			p.severity = critical
			p.kind = alerttype.SyncFailing
			p.harm = "Users and rights on " + n.Name + " are unknown: people may still have access that was taken away"
			p.cause = "Its users can no longer be read: " + s.MissingCapabilities[fsm.CanUsers]
			p.nextStep = "Give the account " + s.Account + " all rights on the server"
			a.add(p)
		case s.Sync.Failures > 0 && len(refused) == 0:
			a.reportSyncFailure(s, p)
		default:
			a.checkUnended(s, p)
			a.checkDrift(s, p)
		}
	}
}

func (a *collector) reportSyncFailure(s *fsm.SesamServer, p problem) {
	p.severity = critical
	p.kind = alerttype.SyncFailing
	p.harm = "Users and rights on " + p.object.Name + " are outdated: people may still have access that was taken away"
	p.cause = "The server can't be synchronised with the cluster: " + s.Sync.Error

	if s.Policy != fsm.RepairDrift && len(s.Sync.Drift) > 0 { // a run would also undo the server's own withdrawals
		p.nextStep = "Fix the cause; the cluster tries again by itself. See what is missing"
		p.command = "bcm server sync diff " + advice.Quote(p.object.Name)
	} else {
		p.nextStep = "Fix the cause, then synchronise it"
		p.command = "bcm server sync run " + advice.Quote(p.object.Name)
		p.action = postAction("Synchronise", fsm.UsersWrite, "/v1/sync", map[string]any{"nodes": []string{s.ID}})
	}

	a.add(p)
}

// refusedPasswords returns the users whose passwords a server rejects, if it rejects nothing else. The wording of a
// real server's refusal is a guess; with another one, the failure stays critical.
func refusedPasswords(v *fsm.View, s *fsm.SesamServer) (users []string) {
	why := strings.ToLower(s.Sync.Error)
	if s.Sync.Failures == 0 || !strings.Contains(why, "password") || strings.Contains(why, "is not confirmed") {
		return nil
	}

	for _, step := range sesamsync.ClusterChanges(v.Tables, s, sesamsync.Differences(v, s)) {
		u, isUser := v.Users.Get(step.User)
		was := fsm.ValueOf(step.Was)
		withdraws := was.Enabled && (!step.Facts.Enabled || len(fsm.Without(was.Groups, step.Facts.Groups)) > 0)

		switch {
		case !step.Refused && len(s.Sync.Refused) > 0: // it has not failed
		case !isUser || len(step.Sealed) == 0 || withdraws:
			return nil
		default:
			users = append(users, u.Name)
		}
	}

	return users
}

// checkServerPasswords reports the users whose password a server lacks, and won't get without them.
func (a *collector) checkServerPasswords(s *fsm.SesamServer, refused []string, p problem) {
	_, lost := sesamsync.UsersLackingPassword(a.View.Tables, s.ID)
	users := table.SortedSet(slices.Concat(refused, lost))
	if len(users) == 0 {
		return
	}

	var unset, doubted []string // a login doesn't help them
	for _, name := range lost {
		u, _ := a.View.Users.Named(name)
		l := a.View.PairingOn(s.ID, fsm.ServerUser, u.ID)
		if l.DoubtPassword && !l.OldPassword {
			doubted = append(doubted, name)
		} else if u.Password == fsm.NoPassword {
			unset = append(unset, name)
		}
	}

	var steps []string
	advise := func(names []string, text string) {
		if len(names) > 0 {
			steps = append(steps, fmt.Sprintf(text, a.nameUsers(names)))
		}
	}

	advise(refused, `Let %s choose a password that fits the server's policy, with "bcm user passwd"`)
	advise(fsm.Without(lost, slices.Concat(unset, doubted)), "Let %s log in to bcm once")
	advise(unset, `Set a first password for %s with "bcm user update USER --password"`)
	advise(doubted, "For %s, first decide whose account it is; see the notice sync_review")

	p.kind = alerttype.SyncPasswords
	p.harm = fmt.Sprintf("%s lacks the current password of %s; an older one may still work there",
		p.object.Name, fsm.Plural(len(users), "user"))
	p.cause = "The cluster can send a password only when somebody enters it"
	if len(refused) > 0 {
		p.cause = "The server refuses a password: " + s.Sync.Error
	}

	p.cause += ". It is missing for " + a.nameUsers(users)
	if slices.ContainsFunc(s.Sync.Drift, func(d fsm.Step) bool { return d.Held == fsm.HeldPassword }) {
		p.cause += ". New rights wait for it"
	}

	p.nextStep = strings.Join(steps, ". ") + ". See who is left"
	p.command = "bcm server sync diff " + advice.Quote(p.object.Name)
	a.add(p)
}

// nameUsers only counts the users for a reader who may not see them.
func (a *collector) nameUsers(names []string) string {
	if !a.Access.May(fsm.UsersRead) {
		return fsm.Plural(len(names), "user")
	}
	return joinNames(names)
}

// checkUnended reports the disabled and removed users whose accounts the cluster can't see.
func (a *collector) checkUnended(s *fsm.SesamServer, p problem) {
	var users []string
	for _, step := range s.Sync.Drift {
		if step.Held == fsm.HeldUnseen {
			users = append(users, step.Name)
		}
	}
	if len(users) == 0 {
		return
	}

	first := "USER"
	if a.Access.May(fsm.UsersRead) {
		first = advice.Quote(users[0])
	}

	p.kind = alerttype.SyncFailing
	p.harm = "Disabled or removed users may still log in to " + p.object.Name + ": " + a.nameUsers(users)
	p.cause = "The cluster can't read or change the server's users: " + s.MissingCapabilities[fsm.CanUsers]
	p.nextStep = "Disable each account on the server itself, then confirm that"
	p.command = "bcm server sync resolve user " + first + " --local " + advice.Quote(p.object.Name)
	a.add(p)
}

// checkDrift reports the differences that wait for a person and have no alert of their own.
func (a *collector) checkDrift(s *fsm.SesamServer, p problem) {
	var reasons []string
	for _, step := range s.Sync.Drift {
		if !slices.Contains([]fsm.HoldReason{fsm.HeldUnseen, fsm.HeldUnpaired, fsm.HeldPassword}, step.Held) {
			reasons = append(reasons, capitalise(cmp.Or(step.Held.Explain(), "the server was changed directly")))
		}
	}
	if len(reasons) == 0 {
		return
	}

	p.kind = alerttype.SyncDrift
	p.since = s.Sync.At
	p.harm = fmt.Sprintf("%s differs from the cluster in %s", p.object.Name, fsm.Plural(len(reasons), "object"))
	p.cause = strings.Join(table.SortedSet(reasons), ". ")
	p.nextStep = "Decide which side is right"
	p.command = "bcm server sync conflicts"

	a.add(p)
}
