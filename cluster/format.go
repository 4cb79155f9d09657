package cluster

import (
	"context"
	"slices"
	"strings"
	"time"

	"bcm/cluster/heartbeat"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/internal/backoff"
)

// A grid runs only in the format of this release or of the previous one. The leader raises the format in two ways:
//
//   - From the previous format, once all managers run this release. The grid works meanwhile.
//   - From an older format, once a majority does. Until then, upgraded managers only replay the log, and leave
//     the lead to the others.

// upgradeReminderEvery is how often a manager with an outdated state logs what it waits for.
const upgradeReminderEvery = time.Minute

// isRunnable reports whether the state exists, and is in a format in which a grid runs.
func isRunnable(v *fsm.View) bool { return v.Version() >= fsm.Previous }

// AwaitFormat waits until the state is in a format in which a grid runs. It returns false if ctx ends before.
func (n *Node) AwaitFormat(ctx context.Context) bool {
	for v := n.state.Now(); !isRunnable(v) && ctx.Err() == nil; v = n.state.Now() {
		waitUntil(ctx, v.Stale(), time.Time{})
	}

	return ctx.Err() == nil
}

// remindOfUpgrade logs what this manager waits for, as long as its state is outdated.
func (n *Node) remindOfUpgrade(ctx context.Context) {
	const usualUpgradeTime = 5 * time.Second // of a grid whose managers all run this release

	for pause := usualUpgradeTime; backoff.Sleep(ctx, pause) == nil; pause = upgradeReminderEvery {
		v, err := n.View(ctx, fsm.Local())
		if err != nil || isRunnable(v) {
			return
		}

		if reason := v.CheckFormat(); reason != nil {
			awaited, _ := n.votersWithoutRelease()
			for i, id := range awaited {
				awaited[i] = v.NodeName(id)
			}

			n.log.Warn("not serving yet", "reason", reason, "awaited", strings.Join(awaited, ", "))
		}
	}
}

// raiseOutdatedFormat returns when the state is in a format in which a grid runs, or the term ends. It also waits for
// the first entry of a new cluster.
func (n *Node) raiseOutdatedFormat(term context.Context) {
	for v := n.state.Now(); !isRunnable(v) && term.Err() == nil; v = n.state.Now() {
		if v.IsOutdated() {
			if err := n.raiseOrHandOver(term); err != nil {
				n.log.Warn("cannot continue with the outdated state; trying again", "error", err)
				_ = backoff.Sleep(term, reconcileEvery)
			}
		}

		waitUntil(term, v.Stale(), time.Now().Add(heartbeat.Interval))
	}
}

// raiseOrHandOver raises the format if a majority runs this release. Otherwise a manager with the old program takes
// the lead, if one is running: it can keep the grid working, and this one can't.
func (n *Node) raiseOrHandOver(term context.Context) error {
	awaited, isMinority := n.votersWithoutRelease()
	if isMinority {
		raise := &command.RaiseVersion{To: fsm.Version, ByMajority: true}
		return n.applyCommands(term, membersActor, []fsm.Command{raise})
	}

	var err error
	for _, id := range awaited {
		if _, alive := n.heartbeats.Alive(id, time.Now()); alive {
			if err = n.handOver(term, id); err == nil {
				break
			}
		}
	}

	return err
}

// votersWithoutRelease returns the ids of the voters that are absent or run an older release, and whether the other
// voters are a majority. Heartbeats tell that, because an outdated state takes no reports.
func (n *Node) votersWithoutRelease() (ids []string, isMinority bool) {
	voters := slices.DeleteFunc(slices.Clone(n.servers()), isNonvoter)
	for _, s := range voters {
		id := string(s.ID)
		if id != n.cfg.ID && !runsThisRelease(n.heartbeats, id) {
			ids = append(ids, id)
		}
	}

	return ids, 2*len(ids) < len(voters)
}

// runsThisRelease reports whether another manager is running, and understands the newest format.
func runsThisRelease(heartbeats *heartbeat.State, id string) bool {
	peer, alive := heartbeats.Alive(id, time.Now())
	return alive && peer.Understands >= fsm.Version
}

// finishRollingUpgrade proposes the newest format once every manager runs a program that understands it. A stopped
// manager counts too, because it may come back with the previous release.
func (r *memberReconciler) finishRollingUpgrade(v *fsm.View) []fsm.Command {
	if v.Version() == fsm.Version || v.ManagerBefore(fsm.Version) != nil {
		return nil
	}

	for m := range v.Nodes.By("role", fsm.RoleManager) {
		if m.ID != r.ID && !runsThisRelease(r.Heartbeats, m.ID) {
			return nil
		}
	}

	return []fsm.Command{&command.RaiseVersion{To: fsm.Version}}
}
