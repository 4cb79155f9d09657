package sesamcmd

import (
	"fmt"

	"bcm/fsm"
	"bcm/fsm/catalog"
	"bcm/fsm/errcode"
	"bcm/fsm/grid"
)

// CreateLaunch makes a server run one of its tasks.
type CreateLaunch struct {
	ID     string    `cbor:"id"`
	Server string    `cbor:"server"` // id or name of its node
	Task   string    `cbor:"task"`   // name on the server
	Level  fsm.Level `cbor:"level,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *CreateLaunch) AuditObject() (noun, ref string) { return grid.NodeSchema.Name, c.Server }

// Apply refuses a task that is already running there, and a server that cannot be reached.
func (c *CreateLaunch) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}

	n, ok := tx.Nodes.Find(c.Server)
	if !ok {
		return "", errcode.Missing("node", c.Server)
	}

	node, s, err := FindServer(tx, n.ID)
	if err != nil {
		return "", err
	}

	m, ok := tx.RemoteObject(s.ID, fsm.ServerTask, c.Task)
	if !ok {
		return "", errcode.InvalidField("task", "server %s has no task %q", node.Name, c.Task)
	}
	if err := tx.CheckAccess(tx.GuardsOf(m)...); err != nil {
		return "", err
	}

	level := c.Level
	if level == "" {
		level = fsm.Full
	}
	if err := level.Check(); err != nil {
		return "", err
	}
	if !s.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s cannot be reached (%s)", node.Name, whyUnreachable(s))
	}
	if why := node.WhyUnready(grid.RoleSesam); why != "" {
		return "", fsm.Errorf(fsm.Conflict, "server %s cannot run tasks now: %s", node.Name, why)
	}

	for j := range tx.Jobs.By("launched", s.ID) {
		if j.Launch.Task == c.Task {
			return "", fsm.Errorf(fsm.Conflict, "task %s runs on %s already, as job %s", c.Task, node.Name, j.ID)
		}
	}

	fsm.Put(tx, tx.Jobs, &catalog.Job{
		Meta:          fsm.Meta{ID: c.ID},
		Run:           fsm.Run{Status: fsm.Queued},
		Kind:          catalog.LaunchJob,
		By:            tx.By,
		Server:        s.ID,
		LaunchPayload: catalog.LaunchPayload{Launch: &catalog.Launch{Task: c.Task, Level: level}},
	})

	tx.Detail = fmt.Sprintf("task %s, %s", c.Task, level)
	return c.ID, nil
}
