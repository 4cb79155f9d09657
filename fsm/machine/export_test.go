package machine

import "bcm/fsm"

// The test environments, for tests of the packages that read a view and therefore import this one.
var (
	PopulatedEnv = populatedEnv
	ServerEnv    = serverEnv
	TwoServerEnv = twoServerEnv
)

func (l *testEnv) View() *fsm.View          { return l.view() }
func (l *testEnv) Node(id string) *fsm.Node { return l.node(id) }
func (l *testEnv) MustApply(by string, cmds ...fsm.Command) {
	l.t.Helper()
	l.mustApply(by, cmds...)
}
func (l *testEnv) Try(by string, cmd fsm.Command) (fsm.Result, error) { return l.try(by, cmd) }
func (l *testEnv) CheckInvariants()                                   { checkInvariants(l) }
func (l *testEnv) Upgrade()                                           { l.upgrade() }
func (l *testEnv) AddAgent()                                          { l.addAgent() }
func (l *testEnv) Enrol(name, client string)                          { l.enrol(name, client) }
