package machine

import (
	"bcm/fsm"
	"bcm/fsm/grid"
)

// The labs, for tests of the packages that read a view and therefore import this one.
var (
	FurnishedLab = furnished
	ServerLab    = serverLab
	TwoServerLab = twoServerLab
)

func (l *lab) View() *fsm.View           { return l.view() }
func (l *lab) Node(id string) *grid.Node { return l.node(id) }
func (l *lab) Do(by string, cmds ...fsm.Command) {
	l.t.Helper()
	l.do(by, cmds...)
}
func (l *lab) Try(by string, cmd fsm.Command) (fsm.Result, error) { return l.try(by, cmd) }
func (l *lab) Sound()                                             { sound(l) }
func (l *lab) Upgrade()                                           { l.upgrade() }
func (l *lab) AddAgent()                                          { l.addAgent() }
func (l *lab) Enrol(name, client string)                          { l.enrol(name, client) }
