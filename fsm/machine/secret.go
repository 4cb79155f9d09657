package machine

import (
	"bcm/fsm"
	"bcm/fsm/command"
)

// checkNoSecret refuses a password in a field that is not encrypted. It is called before an entry gets into the log,
// which also keeps the commands that are refused.
func checkNoSecret(cmd fsm.Command) error {
	switch c := cmd.(type) {
	case *command.CreateTask:
		return c.Source.CheckNoPassword()
	case *command.UpdateTask:
		return new(fsm.ValueOf(c.Source)).CheckNoPassword()
	case *command.CreateBackup:
		return new(fsm.ValueOf(c.Source)).CheckNoPassword()
	case *command.CreateToken:
		return new(fsm.ValueOf(fsm.ValueOf(c.Enrolment).Task).Source).CheckNoPassword()
	case *command.JoinNode:
		return new(fsm.ValueOf(fsm.ValueOf(c.Enrolment).Task).Source).CheckNoPassword()
	case *command.CreateJob:
		return fsm.CheckNoPasswordIn("target", c.Restore.Target, c.Restore.Tablespaces, c.Restore.Disk)
	case *command.CreateClient:
		return fsm.CheckNoPasswordIn("address", c.Address)
	case *command.UpdateClient:
		return fsm.CheckNoPasswordIn("address", fsm.ValueOf(c.Address))
	case *command.CreateCredential:
		return fsm.CheckNoLogin("url", c.Directory.URL)
	case *command.UpdateCredential:
		return fsm.CheckNoLogin("url", fsm.ValueOf(c.URL))
	case *command.PutProvider:
		return fsm.CheckNoLogin("urls", c.Settings.URLs...)
	case *command.AddServer:
		return fsm.CheckNoLogin("address", c.Address)
	case *command.UpdateServer:
		return fsm.CheckNoLogin("address", fsm.ValueOf(c.Address))
	case *command.SetMailServer:
		return fsm.CheckNoLogin("address", c.Server.Address)
	}

	return nil
}
