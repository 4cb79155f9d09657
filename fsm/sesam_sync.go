package fsm

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"bcm/fsm/remote"
	"bcm/fsm/table"
)

// SyncRevision is the setting with the revision of what servers should have: the applied
// index of the last change to users, groups, credentials or access lists.
const SyncRevision = "sync.revision"

// Revision returns the revision of what managed servers should have.
func (t *tables) Revision() uint64 { return t.counter(SyncRevision) }

// syncedSums returns the checksums of everything that servers get.
func (tx *Tx) syncedSums() [4]table.Sum {
	return [4]table.Sum{tx.Users.Sum(), tx.Groups.Sum(), tx.ACLs.Sum(), tx.Credentials.Sum()}
}

// updateRevision begins a new revision when something that servers get has changed.
func (tx *Tx) updateRevision(before [4]table.Sum) {
	if tx.Servers.Len() > 0 && tx.syncedSums() != before {
		tx.newRevision()
	}
}

// newRevision begins a new revision.
func (tx *Tx) newRevision() {
	put(tx, tx.Settings, &Setting{Meta{ID: SyncRevision}, strconv.AppendUint(nil, tx.Index, 10)})
}

// Jobs of this kind change a SEP sesam server to what the cluster wants.
const (
	SyncJob   JobKind   = "sync"
	SyncOrder OrderKind = "sync"
)

// SyncPayload is what only syncs have.
type SyncPayload struct {
	noPayload
	Revision uint64 `cbor:"revision,omitempty"` // that the server gets
	Steps    []Step `cbor:"steps,omitempty"`
}

func (*SyncPayload) rule() jobRule {
	return jobRule{kind: SyncJob, role: RoleSesam, unfinished: "sync", key: func(j *Job) *string { return &j.Server }}
}

func (p *SyncPayload) fillOrder(v *View, j *Job, o *Order) {
	if o.setServer(v, j) {
		o.Revision, o.Steps = p.Revision, p.Steps
	}
}

func (*SyncPayload) uncancellable(*Job) string {
	return "an order to a server cannot be cancelled; make the server standalone"
}

// CreateSync creates the order to bring a managed server to a revision.
type CreateSync struct {
	ID       string `cbor:"id"`
	Server   string `cbor:"server"`
	Revision uint64 `cbor:"revision"`
	Steps    []Step `cbor:"steps"`
}

// MaxSteps bounds the steps of one order; the rest follows in the next one.
const MaxSteps = 500

func (c *CreateSync) apply(tx *Tx) (string, error) {
	if err := checkNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}
	node, s, err := tx.server(c.Server)
	if err != nil {
		return "", err
	}
	switch {
	case s.Mode != Managed:
		return "", Errorf(Conflict, "server %s is standalone", node.Name)
	case c.Revision < s.Sync.Reached:
		return "", Errorf(Conflict, "server %s has reached revision %d, which is above %d", node.Name, s.Sync.Reached, c.Revision)
	case tx.Jobs.Count("sync", s.ID) > 0:
		return "", Errorf(Conflict, "server %s is being brought to another revision", node.Name)
	case len(c.Steps) == 0 || len(c.Steps) > MaxSteps:
		return "", invalidField("steps", "there must be 1 to %d", MaxSteps)
	}
	put(tx, tx.Jobs, &Job{Meta: Meta{ID: c.ID}, Run: Run{Status: Queued}, Kind: SyncJob, By: tx.By,
		Server: s.ID, SyncPayload: SyncPayload{Revision: c.Revision, Steps: c.Steps}})
	tx.detail = fmt.Sprintf("to revision %d: %s", c.Revision, remote.Summary(c.Steps))
	return c.ID, nil
}

// carriedOut returns the steps of an order that were carried out, as far as that is known.
func carriedOut(o *Outcome, steps []Step) (done []Step) {
	if o.Status != Succeeded && len(o.Undone) == 0 {
		return nil
	}
	for i := range steps {
		if !slices.Contains(o.Undone, int32(i)) {
			done = append(done, steps[i])
		}
	}
	return done
}

// record records in a server how an order to it has ended. Steps that were carried out
// are not repeated, even if others failed.
func (p *SyncPayload) record(tx *Tx, j *Job, o *Outcome) {
	old, ok := tx.Servers.Get(j.Server)
	if !ok {
		return
	}
	s, carried := *old, carriedOut(o, p.Steps)
	for i := range carried {
		step := &carried[i]
		if m, ok := tx.RemoteObject(s.ID, step.Kind, step.Name); ok && len(m.Facts.Diff(&step.Facts)) == 0 {
			tx.markDone(m, step.Do)
		}
		switch {
		case len(step.Sealed) == 0:
		case step.Kind == ServerCredential:
			s.Secrets = maps.Clone(s.Secrets)
			if s.Secrets == nil {
				s.Secrets = make(map[string]uint64)
			}
			s.Secrets[step.User] = step.Version
		default:
			tx.delivered(step.User, s.ID, step.Sealed)
		}
	}
	if !j.Cancel { // after a cancellation the server is standalone, and its progress does not matter
		steps := tx.Differences(&s)
		if len(s.Sync.Owed) > 0 {
			still := remote.Wishes(steps)
			s.Sync.Owed = slices.DeleteFunc(slices.Clone(s.Sync.Owed), func(wish uint64) bool { return !remote.HasWish(still, wish) })
		}
		s.Sync.End(p.Steps, remote.Rejected(steps, p.Steps), j.Status != Succeeded, o.AllTried || j.Status == Succeeded, j.Error, tx.At)
	}
	put(tx, tx.Servers, &s)
	p.dropSecrets()
}

// cancelOrders cancels the unfinished orders to a server that are in the named indexes.
// Waiting orders end at once, active ones when their node has stopped.
func (tx *Tx) cancelOrders(server string, indexes ...string) {
	for _, index := range indexes {
		for _, old := range slices.Collect(tx.Jobs.By(index, server)) {
			j := *old
			j.dropSecrets() // stopping needs no secrets
			_ = j.CancelAt(tx.At)
			put(tx, tx.Jobs, &j)
		}
	}
}

// dropSecrets removes the secrets from an order to a server.
func (p *SyncPayload) dropSecrets() {
	p.Steps = slices.Clone(p.Steps)
	for i := range p.Steps {
		p.Steps[i].Sealed = nil
	}
}

// markDone records in an object of a server what the cluster has done with it, and that the
// last change there was the cluster's.
func (tx *Tx) markDone(m *RemoteObject, do StepKind) {
	done := *m
	done.ChangedBy = OriginCluster
	done.Ours = m.Ours || do == CreateStep || do == ChangeStep
	done.Held = m.Held || do == DisableStep
	put(tx, tx.RemoteObjects, &done)
}

// markOurs records that the cluster wants an object of a server. When the cluster no longer
// does, the object is removed there.
func (tx *Tx) markOurs(m *RemoteObject) {
	if !m.Ours {
		ours := *m
		ours.Ours = true
		put(tx, tx.RemoteObjects, &ours)
	}
}

// markAllOurs records which objects of a server the cluster wants there.
func (tx *Tx) markAllOurs(s *SesamServer) {
	for _, k := range syncedKinds {
		wanted := tx.wants(s, k.kind)
		for _, m := range tx.RemoteObjectsOf(s.ID, k.kind) {
			if wanted[m.Name] != nil {
				tx.markOurs(m)
			}
		}
	}
}

// SettleServer records that a server has everything that the cluster wants.
type SettleServer struct {
	ID       string `cbor:"id"`
	Revision uint64 `cbor:"revision"`
}

func (c *SettleServer) apply(tx *Tx) (string, error) {
	node, old, err := tx.server(c.ID)
	if err != nil {
		return "", err
	}
	if old.Mode != Managed || c.Revision != tx.Revision() || c.Revision < old.Sync.Reached {
		return "", Errorf(Conflict, "server %s is %s, and the revision is %d, not %d", node.Name, old.Mode, tx.Revision(), c.Revision)
	}
	if n := len(tx.Differences(old)); n > 0 {
		return "", Errorf(Conflict, "server %s differs in %s", node.Name, Plural(n, "object"))
	}
	tx.markAllOurs(old)
	s := *old
	s.Sync = SyncState{Reached: c.Revision, At: tx.At}
	put(tx, tx.Servers, &s)
	tx.detail = fmt.Sprintf("in step at revision %d", c.Revision)
	return s.ID, nil
}

// RetrySync makes servers that wait after failures try again at once, and repairs drift
// that was left to a person.
type RetrySync struct {
	IDs []string `cbor:"ids"`
}

func (c *RetrySync) auditObject() (noun, ref string) {
	if len(c.IDs) != 1 {
		return "", ""
	}
	return nodes.Name, c.IDs[0]
}

func (c *RetrySync) apply(tx *Tx) (string, error) {
	for _, id := range c.IDs {
		node, old, err := tx.server(id)
		if err != nil {
			return "", err
		}
		if old.Mode != Managed {
			return "", Errorf(Conflict, "server %s is standalone; make it managed first", node.Name)
		}
		s := *old
		s.Sync.RetryAt, s.Sync.Failures, s.Sync.Anew, s.Sync.Drift = 0, 0, true, nil
		put(tx, tx.Servers, &s)
	}
	return "", nil
}
