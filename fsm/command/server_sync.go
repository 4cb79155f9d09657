package command

import (
	"fmt"
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// NewRevision begins a new revision.
func NewRevision(tx *fsm.Tx) {
	fsm.Put(tx, tx.Settings, &fsm.Setting{
		ID:    fsm.SyncRevision,
		Value: strconv.AppendUint(nil, tx.Index, 10),
	})
}

// CreateSync creates the order to bring a managed server to a revision.
type CreateSync struct {
	ID       string     `cbor:"id"`
	Server   string     `cbor:"server"`
	Revision uint64     `cbor:"revision"`
	Steps    []fsm.Step `cbor:"steps"`
	From     uint64     `cbor:"from,omitempty" since:"15"` // index of the server's row that the plan saw
}

// Apply refuses a server that is standalone, has reached a later revision, or has another sync.
func (c *CreateSync) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}

	node, s, err := findEnabledServer(tx, c.Server)
	if err != nil {
		return "", err
	}

	switch {
	case s.Mode != fsm.Managed:
		return "", fsm.Errorf(fsm.Conflict, "server %s is standalone", node.Ref())
	case c.Revision < s.Sync.ReachedRevision:
		return "", fsm.Errorf(fsm.Conflict, "server %s has reached revision %d, which is above %d",
			node.Ref(), s.Sync.ReachedRevision, c.Revision)
	case tx.Jobs.Count("sync", s.ID) > 0:
		return "", fsm.Errorf(fsm.Conflict, "server %s is being brought to another revision", node.Ref())
	case c.From != 0 && c.From != s.Index:
		return "", checkServerUnchanged(s, c.From)
	case len(c.Steps) == 0 || len(c.Steps) > fsm.MaxSteps:
		return "", fsm.InvalidField("steps", "there must be 1 to %d", fsm.MaxSteps)
	}

	fsm.Put(tx, tx.Jobs, &fsm.Job{
		ID:          c.ID,
		Run:         fsm.Run{Status: fsm.Queued},
		Kind:        fsm.SyncJob,
		By:          tx.By,
		Server:      s.ID,
		SyncPayload: fsm.SyncPayload{Revision: c.Revision, Steps: c.Steps},
	})

	for i := range c.Steps {
		announceStep(tx, s.ID, &c.Steps[i])
	}

	tx.Detail = fmt.Sprintf("to revision %d: %s", c.Revision, fsm.SummariseSteps(c.Steps))
	return c.ID, nil
}

// cancelOrders cancels the unfinished orders to a server that are in the named indexes.
// Waiting orders end at once, active ones when their node has stopped.
func cancelOrders(tx *fsm.Tx, server string, indexes ...string) {
	for _, index := range indexes {
		for _, old := range slices.Collect(tx.Jobs.By(index, server)) {
			j := *old
			j.DropSecrets() // stopping needs no secrets
			_ = j.CancelAt(tx.At)
			fsm.Put(tx, tx.Jobs, &j)
		}
	}
}

// MarkInSync records that a server has everything that the cluster wants.
type MarkInSync struct {
	ID       string `cbor:"id"`
	Revision uint64 `cbor:"revision"`
}

// Apply compares the server again, and refuses when it differs.
func (c *MarkInSync) Apply(tx *fsm.Tx) (string, error) {
	node, old, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}

	if old.Mode != fsm.Managed ||
		c.Revision != sesamsync.Revision(tx.Tables) ||
		c.Revision < old.Sync.ReachedRevision {
		return "", fsm.Errorf(fsm.Conflict, "server %s is %s, and the revision is %d, not %d",
			node.Ref(), old.Mode, sesamsync.Revision(tx.Tables), c.Revision)
	}

	if hasPairings(tx) && (old.Sync.Reporting || old.Sync.TakingOver) {
		return "", fsm.Errorf(fsm.Conflict, "server %s is being read", node.Ref())
	}
	if n := len(sesamsync.Compare(tx.Tables, old)); n > 0 {
		return "", fsm.Errorf(fsm.Conflict, "server %s differs in %s", node.Ref(), fsm.Plural(n, "object"))
	}

	if hasPairings(tx) {
		settlePairings(tx, old, nil)
	} else {
		markAllManaged(tx, old)
	}

	s := *old
	s.Sync = fsm.SyncState{ReachedRevision: c.Revision, At: tx.At}
	fsm.Put(tx, tx.Servers, &s)
	tx.Detail = fmt.Sprintf("in step at revision %d", c.Revision)

	return s.ID, nil
}

// RetrySync makes servers that wait after failures try again at once, and repairs drift
// that was left to a person.
type RetrySync struct {
	IDs []string `cbor:"ids"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *RetrySync) AuditObject() (noun, ref string) {
	if len(c.IDs) != 1 {
		return "", ""
	}
	return fsm.NodeSchema.Name, c.IDs[0]
}

// Apply implements [fsm.Command].
func (c *RetrySync) Apply(tx *fsm.Tx) (string, error) {
	for _, id := range c.IDs {
		node, old, err := findEnabledServer(tx, id)
		if err != nil {
			return "", err
		}
		if old.Mode != fsm.Managed {
			return "", fsm.Errorf(fsm.Conflict, "server %s is standalone; make it managed first", node.Ref())
		}

		for _, d := range old.Sync.Drift {
			if old.Policy != fsm.RepairDrift {
				repairHeld(tx, old, &d)
			}
		}

		s := *old
		s.Sync.RetryAt = 0
		s.Sync.Failures = 0
		s.Sync.NeedsComparison = true
		s.Sync.Drift = nil
		fsm.Put(tx, tx.Servers, &s)
	}

	return "", nil
}

// repairHeld lets the cluster undo a disabling or added grants, if the author may. The end of a denial still needs a
// decision of its own, also in the same object.
func repairHeld(tx *fsm.Tx, s *fsm.SesamServer, d *fsm.Step) {
	switch d.Held {
	case fsm.HeldEntries:
		_ = pairOn(tx, s, d.Kind, d.Name).overrule(tx) // a change that is refused remains a difference
	case fsm.HeldDisabled:
		if p := pairOn(tx, s, d.Kind, d.Name); p.checkAuthor(tx) == nil {
			order(tx, p.pairing, fsm.FactEnabled)
		}
	}
}
