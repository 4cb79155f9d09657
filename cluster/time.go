package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"bcm/cluster/clock"
	"bcm/cluster/heartbeat"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
	"bcm/internal/backoff"
)

const (
	clockActor = "plan:clock"

	// tickEvery is how long the log may be idle. It is less than [fsm.MaxClockSkew].
	tickEvery = 4 * time.Minute
	// witnessedFor is how long the machines must agree before they confirm the time. All nodes call
	// within it, so the first two don't decide alone.
	witnessedFor = 20 * time.Second
	// awaitSuccessorFor is how long a new leader with a wrong clock waits for a better one to appear.
	awaitSuccessorFor = 3 * time.Second
)

// checkClockForTerm compares the clocks before a new leader stamps its first entry.
func (n *Node) checkClockForTerm(term context.Context) {
	v := n.state.Now()
	n.steps.Follow(v.At)
	if v.At != 0 && clock.Differs(table.At(n.cfg.Now()).Sub(v.At)) {
		n.exchangeClocks(term, false)
	}

	ctx, cancel := context.WithTimeout(term, awaitSuccessorFor)
	defer cancel()

	for n.hasWrongClock() && len(n.servers()) > 1 && n.successor() == "" && ctx.Err() == nil {
		_ = backoff.Sleep(ctx, heartbeat.Interval)
	}
}

func (n *Node) hasWrongClock() bool {
	_, wrong := n.WrongClocks()[n.cfg.ID]
	return wrong
}

// mustHandOver reports whether this manager's clock is wrong, and another manager can lead.
func (n *Node) mustHandOver() bool { return n.hasWrongClock() && n.successor() != "" }

// successor returns the id of the manager with a right clock that should lead next, or "".
func (n *Node) successor() string {
	wrong := n.WrongClocks()
	servers := slices.Clone(n.servers())
	for i, s := range servers {
		if _, ok := wrong[string(s.ID)]; ok {
			servers[i].Suffrage = raft.Nonvoter
		}
	}

	return chooseSuccessor(n.heartbeats, n.cfg.ID, servers, time.Now())
}

// stamp sets the time of entries for the log. If time was skipped, it appends them to an entry that
// says so. The caller must call done with the outcome.
func (n *Node) stamp(entries []fsm.Entry) (stamped []fsm.Entry, done func(committed bool), err error) {
	v := n.state.Now()
	now, _ := n.steps.Measure(n.cfg.Now, v.At)
	if n.leader.ReadyTerm.Load() != n.raft.CurrentTerm() || n.mustHandOver() {
		return nil, nil, applyError(raft.ErrNotLeader)
	}

	step, done := n.steps.Take()
	if step > 0 {
		skip, err := machine.NewEntry(context.Background(), clockActor, &command.SkipTime{Step: step})
		if err != nil {
			done(false)
			return nil, nil, err
		}

		entries = slices.Insert(entries, 0, skip)
		if v.Clock().AfterStep(step, now).Unconfirmed() {
			n.log.Warn("the clock was set forward, or the managers were off; "+
				"nothing is deleted until other machines or a person confirm the time",
				"step", step.Round(time.Second), "remedy", "check the clock, then: bcm operator clock confirm")
		}
	}

	for i := range entries {
		entries[i].At = now
	}

	return entries, done, nil
}

// TimeIsSure reports whether the leader may delete or end things because of the time. It also knows
// of a step that is not in the state yet.
func (n *Node) TimeIsSure() bool {
	now, pending := n.steps.Measure(n.cfg.Now, n.state.Now().At)
	v := n.state.Now() // has the steps that are no longer pending

	return v.TimeIsSure(now) && !v.Clock().AfterStep(pending, now).Unconfirmed()
}

// keepTime hands over the leadership if this manager's clock is wrong, and otherwise keeps the
// cluster's time in step with it, until the term ends.
func (n *Node) keepTime(term context.Context) {
	disputedAt, seen := time.Now(), n.state.Now().Clock()
	for ; term.Err() == nil; _ = backoff.Sleep(term, time.Second) {
		sure, v := n.TimeIsSure(), n.state.Now()
		stepped := n.steps.Due() || v.Clock() != seen // the witnesses have agreed about another time
		if sure || stepped || !n.witnesses.Verdict(v).Witnessed || n.hasWrongClock() {
			disputedAt, seen = time.Now(), v.Clock()
		}

		var err error
		if n.mustHandOver() {
			n.log.Warn("handing over the leadership, because this host's clock differs from the others")
			err = n.transfer(term, "")
		} else {
			err = n.applyCommands(term, clockActor, n.timeChanges(time.Since(disputedAt) >= witnessedFor))
		}

		if err != nil && term.Err() == nil {
			n.log.Warn("cannot keep the cluster's time; trying again", "error", err)
		}
	}
}

// timeChanges returns the command that the cluster's time needs now, if any. witnessed is true if
// other machines confirm the leader's clock against the state.
func (n *Node) timeChanges(witnessed bool) []fsm.Command {
	v := n.state.Now()
	now, _ := n.steps.Measure(n.cfg.Now, v.At)

	switch {
	case command.CanUnskip(v.Clock(), v.At, now) && !n.hasWrongClock():
		return []fsm.Command{&command.UnskipTime{}}
	case witnessed:
		return []fsm.Command{&command.ConfirmTime{Time: now}}
	case n.steps.Due() || now.Sub(v.At) > tickEvery:
		return []fsm.Command{&command.Tick{}}
	}

	return nil
}
