package notify

import (
	"testing"
	"testing/synctest"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// turn lets the removable disk "usb" have a turn, and releases it.
func (g *grid) turn(mount uint64, failure string) {
	report := func(isOpen bool) {
		disk := fsm.DiskReport{IsRemovable: true, Mount: mount, IsOpen: isOpen}
		g.Must(g.t, "node:usb", &command.ReportNode{ID: "usb", Understands: fsm.Version, Disk: disk})
	}

	g.Tick(time.Since(g.Clock()))
	report(false)
	g.Must(g.t, "plan:turns", &command.BeginTurn{Storage: "usb", Mount: mount})
	report(true)
	g.Must(g.t, "plan:turns", &command.FinishTurnCopies{Storage: "usb", Mount: mount})
	g.Must(g.t, "system:state", &command.EndTurn{Storage: "usb", Mount: mount, Error: failure})
	g.Must(g.t, "plan:turns", &command.HoldDisk{Storage: "usb", Mount: mount})
	g.expect(time.Minute) // its files are still open
	g.Tick(time.Since(g.Clock()))
	report(false)
}

func TestReleaseOfADiskIsToldOnceForEachMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, pager := newGrid(t), always
		pager.Severity = fsm.SeverityCritical
		g.receiver("office", always)
		g.receiver("pager", pager)
		g.Admit(t, "usb", "usb", fsm.RoleStorage)
		defer g.lead()()

		g.turn(1, "")
		g.expect(time.Minute, "office@example.org bcm: removable disk usb is up to date and can be unplugged")

		g.turn(1, "")
		g.expect(time.Hour)

		g.turn(2, "the disk is too small")
		g.expect(time.Minute, "office@example.org bcm: removable disk usb was not updated, but can be unplugged")
	})
}
