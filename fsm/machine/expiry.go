package machine

import (
	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/sesamcmd"
)

// Expires reports whether a command of a plan deletes something because of the time. The leader
// holds such commands back while the time is not sure.
func Expires(cmd fsm.Command) bool {
	switch c := cmd.(type) {
	case *catalogcmd.DeleteBackup, *sesamcmd.ExpirePassword:
		return true
	case *jobcmd.CreateJob:
		return c.Kind == catalog.PruneJob || c.Kind == catalog.ForgetJob
	}

	return false
}
