package backupapi

import (
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// Launch creates a job that starts a task on a SEP sesam server.
func Launch(c *rest.Call, server, task, level string) (*fsm.Job, error) {
	cmd := &command.CreateLaunch{
		ID:     pki.NewID(),
		Server: server,
		Task:   task,
		Level:  fsm.Level(level),
	}

	return rest.ApplyAndGet(c, cmd, "job", jobTable)
}
