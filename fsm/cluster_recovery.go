package fsm

import (
	"slices"
	"strconv"
)

// Recovery says how a cluster continues with one manager after the others were lost.
type Recovery struct {
	Manager     string       // id of the manager that continues
	Certificate *Certificate // its new certificate, when it gets another key; nil keeps the old one
	Token       *CreateToken // a join token for new managers; nil creates none
	At          Time         // current time
}

// GenerationSetting is the name of the setting with the cluster's generation, a decimal
// number. See [View.Generation].
const GenerationSetting = "recovery.generation"

// RecoveryAction is the action in the audit row of a recovery.
const RecoveryAction = "cluster.recover"

// indexesPerEpoch is by how much the first index grows from one epoch to the next. An epoch
// is the time of a recovery in seconds, and no log grows that fast. A recovery therefore
// begins above every index that the lost managers assigned, even if it uses an older state
// than the recovery before it. Indexes stay below 2^53, which JavaScript represents
// exactly.
const indexesPerEpoch = 1 << 20

// Recover turns the state into that of a cluster with one manager. It removes the other
// managers, revokes their certificates, and begins a new generation and a new recovery
// epoch. The change is not an entry of the log: the caller writes the returned view to a
// snapshot, with which a new log begins. After an error, the state must not be used.
func (f *FSM) Recover(r Recovery) (*View, error) {
	if f.broken != nil {
		return nil, f.broken
	}
	now := f.Now()
	tx := &Tx{tables: f.work, At: max(now.At, r.At), By: "system:recover"}
	epoch := max(tx.Epoch()+1, uint64(tx.At.Time().Unix()))
	tx.Index = max(now.Index+indexesPerEpoch, epoch*indexesPerEpoch)
	if err := tx.recoverFrom(r, epoch); err != nil {
		return nil, err
	}
	f.publish(tx.Index, 0, tx.At)
	return f.Now(), nil
}

func (tx *Tx) recoverFrom(r Recovery, epoch uint64) error {
	self, ok := tx.Nodes.Get(r.Manager)
	if !ok || !self.Has(RoleManager) {
		return Errorf(NotFound, "the state has no manager %s", r.Manager)
	}
	for m := range tx.Nodes.By("role", RoleManager) {
		if m.ID != self.ID {
			tx.also(Object{Noun: tx.Nodes.Name(), ID: m.ID, Name: m.Name}, "given up")
		}
	}
	for _, lost := range tx.notes {
		if _, err := (&RemoveNode{ID: lost.object.ID, Force: true}).apply(tx); err != nil {
			return err
		}
	}
	if r.Certificate != nil {
		tx.replaceKey(self, *r.Certificate)
	}
	if r.Token != nil {
		if _, err := r.Token.apply(tx); err != nil {
			return err
		}
	}
	for _, name := range []string{RecoveryEpoch, GenerationSetting} {
		put(tx, tx.Settings, &Setting{Meta{ID: name}, strconv.AppendUint(nil, epoch, 10)})
	}
	tx.object = Object{}
	tx.aboutCluster()
	tx.detail = "manager " + self.Name + " goes on alone"
	tx.record(Entry{Kind: RecoveryAction, By: tx.By}, nil)
	return nil
}

// replaceKey gives a node a certificate with another key and revokes its old ones.
func (tx *Tx) replaceKey(n *Node, c Certificate) {
	for _, old := range slices.Collect(tx.Certificates.By("node", n.ID)) {
		if old.Kind == MemberCertificate && old.RevokedAt == 0 {
			revoked := *old
			revoked.RevokedAt = tx.At
			put(tx, tx.Certificates, &revoked)
		}
	}
	c.Node = n.ID
	put(tx, tx.Certificates, &c)
	next := *n
	next.Certificate, next.NotAfter = c.ID, c.NotAfter
	put(tx, tx.Nodes, &next)
}

// Generation identifies the cluster since its last recovery. It is the recovery epoch that
// began then, 0 when there was no recovery. Managers of an older generation are no longer
// members.
func (t *tables) Generation() uint64 { return t.counter(GenerationSetting) }
