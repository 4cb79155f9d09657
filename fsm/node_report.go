package fsm

import "context"

// ReportNode reports the state of a node. The node sends it when something has changed.
type ReportNode struct {
	ID          string    `cbor:"id"`
	Addresses   Addresses `cbor:"addresses"`
	Version     string    `cbor:"version"`
	Understands int       `cbor:"understands"`
	Capacity    Capacity  `cbor:"capacity"`
	Slots       int       `cbor:"slots"`
}

func (c *ReportNode) apply(tx *Tx) (string, error) {
	old, err := tx.reportingNode(c.ID)
	if err != nil {
		return "", err
	}
	if tx.Version() >= 2 && c.Capacity.OlderThan(old.Capacity) {
		tx.recordRollback(old, c.Capacity.Found)
	}
	n := *old
	n.Addresses, n.Version, n.Understands, n.Capacity = c.Addresses, c.Version, c.Understands, c.Capacity
	if c.Slots > 0 && c.Slots <= 1024 {
		n.Slots = c.Slots
	}
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// LeaveNode reports that a node signs off.
type LeaveNode struct {
	ID string `cbor:"id"`
}

func (c *LeaveNode) apply(tx *Tx) (string, error) {
	old, err := tx.reportingNode(c.ID)
	if err != nil {
		return "", err
	}
	n := *old
	n.Status = Left
	put(tx, tx.Nodes, &n)
	return n.ID, nil
}

// reportingNode finds a node by its id, and returns an error when the command comes from
// another node.
func (tx *Tx) reportingNode(id string) (*Node, error) {
	n, ok := tx.Nodes.Get(id)
	if !ok {
		return nil, notFound("node", id)
	}
	if by := tx.node(); by != "" && by != id {
		return nil, Errorf(Denied, "node %s may not act for node %s", by, id)
	}
	return n, nil
}

// NewReport is [NewEntry] for nodes, whose program may be newer than those of the managers.
// It leaves out the fields that the managers' active version does not have. It calls active
// only when the command has newer fields. The error is [Unavailable] while the whole
// command is too new.
func NewReport(ctx context.Context, by string, cmd Command, active func() (int, error)) (Entry, error) {
	e, err := NewEntry(ctx, by, cmd)
	if err != nil {
		return Entry{}, err
	}
	since := kindNamed[e.Kind].since
	needed := max(since, versionedFields.Newest(cmd))
	if needed <= firstVersion {
		return e, nil
	}
	version, err := active()
	if err != nil || needed <= version {
		return e, err
	}
	if since > version {
		return Entry{}, Errorf(Unavailable, "the managers don't understand %s yet: upgrade them", e.Kind)
	}
	reduced, err := e.Reported() // a copy, because the node keeps the complete report
	if err != nil {
		return Entry{}, err
	}
	versionedFields.ClearNewer(reduced, version)
	return NewEntry(ctx, by, reduced)
}

// Reported reports whether the state already has what a node reports about a run. A node
// repeats a report when it did not get the answer. The repetition must not become an entry,
// which would also add an audit row.
func (v *View) Reported(node string, cmd Command) bool {
	has := func(r *Run, attempt int32, status Status) bool {
		return r != nil && r.Node == node && r.Attempt == attempt && r.EndedAs(status)
	}
	ends := func(o *Outcome) bool { return o.Status.Ended() && o.Status != Deleted }
	switch c := cmd.(type) {
	case *StartBackup:
		return has(v.backupRun(c.ID), c.Attempt, Running)
	case *FinishBackup:
		return ends(&c.Outcome) && has(v.backupRun(c.ID), c.Attempt, c.Outcome.Status)
	case *ReportCleanup:
		return c.routine(v)
	case *StartJob:
		return has(v.jobRun(c.ID), c.Attempt, Running)
	case *FinishJob:
		return ends(&c.Outcome) && has(v.jobRun(c.ID), c.Attempt, c.Outcome.Status)
	}
	return false
}

// Runs reports whether a backup or a job was assigned to a node last.
func (v *View) Runs(node, id string) bool {
	b, j := v.backupRun(id), v.jobRun(id)
	return b != nil && b.Node == node || j != nil && j.Node == node
}

func (v *View) backupRun(id string) *Run {
	if b, ok := v.Backups.Get(id); ok {
		return &b.Run
	}
	return nil
}

func (v *View) jobRun(id string) *Run {
	if j, ok := v.Jobs.Get(id); ok {
		return &j.Run
	}
	return nil
}
