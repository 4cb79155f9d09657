package command

import (
	"bytes"

	"bcm/fsm"
	"bcm/fsm/table"
)

// findUnchanged returns the task, unless somebody has edited it so that the change would undo their work.
func (c *UpdateTask) findUnchanged(tx *fsm.Tx) (*fsm.Task, error) {
	task, err := fsm.FindEditable(tx, tx.Tasks, "task", c.ID, 0)
	if err != nil {
		return nil, err
	}
	if err := c.checkIndex(tx.Tables, task); err != nil {
		return nil, err
	}

	if len(c.IfReplaces) > 0 && !bytes.Equal(c.IfReplaces, c.digestOfReplaced(task)) {
		return nil, fsm.Errorf(fsm.Precondition, "somebody has changed task %s since the request, which would undo "+
			"that; deny the request, and let its author make it again", task.Ref())
	}

	return task, nil
}

func (c *UpdateTask) checkIndex(t *fsm.Tables, task *fsm.Task) error {
	if t.HasOnlyRunSince(task, c.IfIndex) {
		return nil
	}

	return fsm.CheckUnchanged(&task.Meta, c.IfIndex)
}

// PrepareForApproval lets the change wait for days. Others may edit the task meanwhile, except for the fields that
// the change replaces.
func (c *UpdateTask) PrepareForApproval(t *fsm.Tables) {
	c.Request = "" // each grant is a change of its own, and a repeated request must look the same

	task, ok := t.Tasks.Get(c.ID)
	if ok && c.checkIndex(t, task) == nil {
		c.IfIndex, c.IfReplaces = 0, c.digestOfReplaced(task)
	}
}

// digestOfReplaced identifies the present values of the fields that the change sets.
func (c *UpdateTask) digestOfReplaced(task *fsm.Task) []byte {
	replaced := fsm.Task{TaskOptions: c.TaskOptionsChange.Replaced(&task.TaskOptions)}
	replaced.Name = fsm.ReplacedBy(c.Name, task.Name)
	replaced.Source = fsm.ReplacedBy(c.Source, task.Source)
	replaced.Level = fsm.ReplacedBy(c.Level, task.Level)
	replaced.Retention = fsm.ReplacedBy(c.Retention, task.Retention)
	replaced.Schedule = fsm.ReplacedBy(c.Schedule, task.Schedule)
	replaced.Enabled = fsm.ReplacedBy(c.Enabled, task.Enabled)
	replaced.Nodes = fsm.ReplacedBy(c.Nodes, task.Nodes)

	data, _ := table.Encode(&replaced) // the task itself is stored in this way
	return table.Digest(data)
}
