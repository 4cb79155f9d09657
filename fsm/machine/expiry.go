package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// Expires reports whether a command of a plan deletes something because of the time. The leader
// holds such commands back while the time is not sure.
func Expires(cmd fsm.Command) bool {
	switch c := cmd.(type) {
	case *command.DeleteBackup, *command.EmptyBin, *command.ExpirePassword:
		return true
	case *command.CreateJob:
		return c.Kind == fsm.PruneJob || c.Kind == fsm.ForgetJob
	}

	return false
}
