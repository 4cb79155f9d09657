package fsmtest

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/fsm/table"
)

// StartTime is the time at which the states of these tests begin.
var StartTime = table.At(time.Date(2026, 1, 15, 12, 0, 0, 0, time.UTC))

// Env is a state that tests change by commands, each in a record of its own, with the
// resulting log.
type Env struct {
	T     testing.TB
	State *machine.FSM
	Log   []fsm.Entry
	Now   table.Time
	begun *fsm.View // the initial state, which CheckInvariants has checked
	twin  *fsm.View // the initial state of another replica
}

// New returns an environment in today's format, without any objects.
func New(t testing.TB) *Env {
	blank := func() *machine.FSM {
		state := machine.New(hclog.NewNullLogger())
		state.Begin(0, 0, 0, "").SetVersion(fsm.Version)
		state.Publish(0, 0, 0)

		return state
	}

	return newEnv(t, blank(), blank())
}

func newEnv(t testing.TB, state, twin *machine.FSM) *Env {
	return &Env{
		T:     t,
		State: state,
		Now:   StartTime,
		begun: state.Now(),
		twin:  twin.Now(),
	}
}

// Fork returns a state that begins like a view and changes independently.
func Fork(v *fsm.View) *machine.FSM {
	f := machine.New(hclog.NewNullLogger())
	f.State = v.Fork()
	return f
}

// Replay returns the state of another replica with the same log.
func (env *Env) Replay() *machine.FSM {
	env.T.Helper()
	twin := Fork(env.twin)
	for i, e := range env.Log[env.twin.Index:] {
		if _, err := twin.Replay(env.twin.Index+uint64(i)+1, e); err != nil {
			env.T.Fatal(err)
		}
	}

	return twin
}

// View returns the current state.
func (env *Env) View() *fsm.View { return env.State.Now() }

// Try applies a command in an entry of its own, a second after the last.
func (env *Env) Try(by string, cmd fsm.Command) (fsm.Result, error) {
	env.T.Helper()
	e, err := machine.NewEntry(context.Background(), by, cmd)
	if err != nil { // it is refused before the log
		return fsm.Result{}, err
	}

	return env.Apply(e)
}

// Apply applies an entry a second after the last.
func (env *Env) Apply(e fsm.Entry) (fsm.Result, error) {
	env.T.Helper()
	env.Now = env.Now.Add(time.Second)
	e.At = env.Now
	env.Log = append(env.Log, e)

	before := env.View()
	answers, err := env.State.Replay(uint64(len(env.Log)), e)
	if err != nil {
		env.T.Fatal(err)
	}

	CheckNodesAreWoken(env.T, e, before, env.View())
	return answers.At(0)
}

// MustApply applies commands, and fails the test if one is refused.
func (env *Env) MustApply(by string, cmds ...fsm.Command) {
	env.T.Helper()
	for _, cmd := range cmds {
		if _, err := env.Try(by, cmd); err != nil {
			env.T.Fatalf("%s by %s: %v", machine.KindOf(cmd), by, err)
		}
	}
}

// RequestApproval puts a change on hold.
func (env *Env) RequestApproval(id, by string, cmd fsm.Command) error {
	env.T.Helper()
	ask, err := machine.NewApproval(id, cmd)
	if err != nil {
		env.T.Fatal(err)
	}

	_, err = env.Try(by, ask)
	return err
}

// Expect checks the result of a command: the code of its error, and a part of the message.
func (env *Env) Expect(by string, cmd fsm.Command, code fsm.Code, says string) {
	env.T.Helper()

	_, err := env.Try(by, cmd)
	if fsm.CodeOf(err) != code || err != nil && !strings.Contains(err.Error(), says) {
		env.T.Errorf("%s by %s: got %v (%q), want %q with %q",
			machine.KindOf(cmd), by, err, fsm.CodeOf(err), code, says)
	}
}

// LastEvent returns the newest audit row.
func (env *Env) LastEvent() *fsm.Event { return env.View().Events.Last() }

// Backup returns a backup by its id.
func (env *Env) Backup(id string) *fsm.Backup {
	b, _ := env.View().Backups.Get(id)
	return b
}

// Year is a step of the clock that no cluster takes on trust.
const Year = 365 * 24 * time.Hour

// Skip sets the leader's clock forward.
func (env *Env) Skip(step time.Duration) {
	env.Now = env.Now.Add(step)
	env.MustApply("plan:clock", &command.SkipTime{Step: step})
}

// Node returns a node by its id.
func (env *Env) Node(id string) *fsm.Node {
	n, _ := env.View().Nodes.Get(id)
	return n
}

// Upgrade raises a state from [AtFormat] to today's format.
func (env *Env) Upgrade() {
	env.T.Helper()
	for m := range env.View().Nodes.By("role", fsm.RoleManager) {
		env.MustApply("node:"+m.ID, &command.ReportNode{
			ID:          m.ID,
			Addresses:   m.Addresses,
			Version:     "test",
			Understands: fsm.Version,
		})
	}

	env.MustApply("plan:members", &command.RaiseVersion{To: fsm.Version})
}
