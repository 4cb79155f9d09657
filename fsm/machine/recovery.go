package machine

import (
	"slices"
	"strconv"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Recovery says how a cluster continues with one manager after the others were lost.
type Recovery struct {
	Manager     string               // id of the manager that continues
	Certificate *fsm.Certificate     // its new certificate, when it gets another key; nil keeps the old one
	Token       *command.CreateToken // a join token for new managers; nil creates none
	At          table.Time           // current time

	// Storages has new certificates for storages whose disks have come to this machine. They keep their repositories.
	Storages []fsm.Certificate
	// Disk is the id of the storage from whose disk the state comes. If that is removable, it becomes the primary.
	Disk string
}

// indexesPerEpoch is by how much the first index grows from one epoch to the next. An epoch
// is the time of a recovery in seconds, and no log grows that fast. A recovery therefore
// begins above every index that the lost managers assigned, even if it uses an older state
// than the recovery before it. Indexes stay below 2^53, which JavaScript represents
// exactly.
const indexesPerEpoch = 1 << 20

// Recover turns the state into that of a cluster with one manager. It migrates the state to the newest
// format, removes the other managers, revokes their certificates, and begins a new generation and a new recovery
// epoch. The change is not an entry of the log: the caller writes the returned view to a snapshot, with which a new
// log begins. After an error, the state must not be used.
func (f *FSM) Recover(r Recovery) (*fsm.View, error) {
	if f.fatalErr != nil {
		return nil, f.fatalErr
	}

	now := f.Now()
	tx := f.Begin(0, 0, max(now.At, r.At), "system:recover")
	epoch := max(tx.Epoch()+1, uint64(tx.At.Time().Unix()))
	tx.Index = max(now.Index+indexesPerEpoch, epoch*indexesPerEpoch)
	command.Upgrade(tx, fsm.Version)
	if err := applyRecovery(tx, r, epoch); err != nil {
		return nil, err
	}

	if r.At > now.At {
		tx.PutClock(tx.Clock().AfterStep(r.At.Sub(now.At), tx.At))
	}

	f.Publish(tx.Index, 0, tx.At)
	return f.Now(), nil
}

func applyRecovery(tx *fsm.Tx, r Recovery, epoch uint64) error {
	self, ok := tx.Nodes.Get(r.Manager)
	if !ok || !self.Has(fsm.RoleManager) {
		return fsm.Errorf(fsm.NotFound, "the state has no manager %s", r.Manager)
	}

	var lost []string
	for m := range tx.Nodes.By("role", fsm.RoleManager) {
		if m.ID != self.ID {
			lost = append(lost, m.ID)
			tx.AddAuditRow(fsm.ObjectRef{
				Noun: tx.Nodes.Name(),
				ID:   m.ID,
				Name: m.Name,
			}, "given up")
		}
	}

	for _, id := range lost {
		if _, err := (&command.RemoveNode{ID: id, Force: true}).Apply(tx); err != nil {
			return err
		}
	}

	if r.Certificate != nil {
		replaceKey(tx, self, *r.Certificate)
		command.RevokeLastingTokens(tx) // the manager is rebuilt from a copy
		command.TakeServersOverAgain(tx)
	}

	for _, c := range r.Storages {
		old, ok := tx.Nodes.Get(c.Node)
		if !ok {
			return fsm.Errorf(fsm.NotFound, "the state has no storage %s", c.Node)
		}

		moved := *old
		moved.Instances = fsm.Instances{} // otherwise it would count as a clone
		replaceKey(tx, &moved, c)
	}

	if r.Token != nil {
		if _, err := r.Token.Apply(tx); err != nil {
			return err
		}
	}

	for _, name := range []string{fsm.RecoveryEpoch, fsm.GenerationSetting} {
		fsm.Put(tx, tx.Settings, &fsm.Setting{ID: name, Value: strconv.AppendUint(nil, epoch, 10)})
	}

	command.PromoteDisk(tx, r.Disk)

	tx.Object = fsm.ObjectRef{}
	tx.SetClusterObject()
	tx.Detail = "manager " + self.Name + " goes on alone"
	tx.RecordEntry(fsm.Entry{Kind: fsm.RecoveryAction, By: tx.By}, nil)

	return nil
}

// replaceKey gives a node a certificate with another key and revokes its old ones.
func replaceKey(tx *fsm.Tx, n *fsm.Node, c fsm.Certificate) {
	for _, old := range slices.Collect(tx.Certificates.By("node", n.ID)) {
		if old.Kind == fsm.MemberCertificate && old.RevokedAt == 0 {
			revoked := *old
			revoked.RevokedAt = tx.At
			fsm.Put(tx, tx.Certificates, &revoked)
		}
	}

	c.Node = n.ID
	fsm.Put(tx, tx.Certificates, &c)
	next := *n
	next.Certificate, next.NotAfter = c.ID, c.NotAfter
	fsm.Put(tx, tx.Nodes, &next)
}
