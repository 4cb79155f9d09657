package fsm

import "fmt"

// Jobs of this kind make a SEP sesam server run one of its tasks, and follow it to the
// end.
const (
	LaunchJob   JobKind   = "launch"
	LaunchOrder OrderKind = "launch"
)

// LaunchPayload is what only launches have.
type LaunchPayload struct {
	noPayload
	Launch *Launch `cbor:"launch,omitempty"`
}

// rule allows a single attempt, because the server may already run the task and cannot detect
// that it gets the same request again.
func (*LaunchPayload) rule() jobRule {
	return jobRule{kind: LaunchJob, right: BackupsRun, role: RoleSesam, once: true,
		unfinished: "launched", key: func(j *Job) *string { return &j.Server }}
}

func (p *LaunchPayload) fillOrder(v *View, j *Job, o *Order) {
	if o.setServer(v, j) {
		o.Launch = p.Launch
	}
}

func (*LaunchPayload) record(_ *Tx, j *Job, o *Outcome) { j.Snapshot = o.Snapshot }

// Launch is a task that a SEP sesam server should run.
type Launch struct {
	Task  string `cbor:"task"` // its name on the server
	Level Level  `cbor:"level"`
}

// CreateLaunch makes a server run one of its tasks.
type CreateLaunch struct {
	ID     string `cbor:"id"`
	Server string `cbor:"server"` // id or name of its node
	Task   string `cbor:"task"`   // name on the server
	Level  Level  `cbor:"level,omitempty"`
}

func (c *CreateLaunch) auditObject() (noun, ref string) { return nodes.Name, c.Server }

func (c *CreateLaunch) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}
	n, ok := tx.Nodes.Find(c.Server)
	if !ok {
		return "", notFound("node", c.Server)
	}
	node, s, err := tx.server(n.ID)
	if err != nil {
		return "", err
	}
	m, ok := tx.RemoteObject(s.ID, ServerTask, c.Task)
	if !ok {
		return "", invalidField("task", "server %s has no task %q", node.Name, c.Task)
	}
	if err := tx.checkAccess(tx.GuardsOf(m)...); err != nil {
		return "", err
	}
	level := c.Level
	if level == "" {
		level = Full
	}
	if err := level.Check(); err != nil {
		return "", err
	}
	if !s.Reachable() {
		return "", Errorf(Conflict, "server %s cannot be reached (%s)", node.Name, whyUnreachable(s))
	}
	if why := node.WhyUnready(RoleSesam); why != "" {
		return "", Errorf(Conflict, "server %s cannot run tasks now: %s", node.Name, why)
	}
	for j := range tx.Jobs.By("launched", s.ID) {
		if j.Launch.Task == c.Task {
			return "", Errorf(Conflict, "task %s runs on %s already, as job %s", c.Task, node.Name, j.ID)
		}
	}
	put(tx, tx.Jobs, &Job{Meta: Meta{ID: c.ID}, Run: Run{Status: Queued}, Kind: LaunchJob, By: tx.By, Server: s.ID, LaunchPayload: LaunchPayload{Launch: &Launch{c.Task, level}}})
	tx.detail = fmt.Sprintf("task %s, %s", c.Task, level)
	return c.ID, nil
}
