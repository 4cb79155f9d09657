package bucketcmd

import (
	"fmt"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/bucket"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
)

// RemoveBucket gives up a bucket that has no storage any more. Its repositories continue as after
// the loss of a disk. Nothing in the bucket is deleted.
type RemoveBucket struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply refuses while a node of the grid uses the bucket.
func (c *RemoveBucket) Apply(tx *fsm.Tx) (string, error) {
	b, err := fsm.FindEditable(tx, tx.Buckets, "bucket", c.ID, c.IfIndex)
	if err != nil {
		return "", err
	}

	for n := range tx.Nodes.By("bucket", b.ID) {
		return "", fsm.Errorf(fsm.Conflict, "storage %s uses bucket %s; drain and remove that node first",
			n.Name, b.Name)
	}

	tx.Detail = c.DestructiveReason(tx)
	fsm.Drop(tx, tx.Buckets, b.ID)

	for _, u := range slices.Collect(tx.Usages.By("storage", b.Owner)) {
		fsm.Drop(tx, tx.Usages, u.ID)
	}

	catalogcmd.RecordRemoval(tx, b.Owner)

	for _, r := range slices.Collect(tx.Repositories.By("storage", b.Owner)) {
		// Plans reconsider only the repositories that have changed.
		catalogcmd.ChangeRepository(tx, r.ID, func(*catalog.Repository) {})
	}

	return b.ID, nil
}

// DestructiveReason returns a reason when the bucket has data of a repository.
func (c *RemoveBucket) DestructiveReason(tx *fsm.Tx) string {
	b, ok := tx.Buckets.Get(c.ID)
	if !ok {
		return ""
	}

	if r := tx.RepositoryWithDataOn(b.Owner); r != nil {
		return fmt.Sprintf("it gives up bucket %s, which has data of repository %s", b.Name, r.Name)
	}

	return ""
}

// AcknowledgeTampering records that a user has seen the foreign changes in a bucket that its
// storage has found so far, and a weakening of its locks.
type AcknowledgeTampering struct {
	ID string `cbor:"id"`
}

// Apply implements [fsm.Command].
func (c *AcknowledgeTampering) Apply(tx *fsm.Tx) (string, error) {
	old, err := fsm.FindEditable(tx, tx.Buckets, "bucket", c.ID, 0)
	if err != nil {
		return "", err
	}

	if !old.IsTamperedWith() && old.Weakened.At == 0 {
		return "", fsm.Errorf(fsm.Conflict,
			"bucket %s has no new signs of tampering, so there is nothing to acknowledge",
			old.Name)
	}

	b := *old
	b.Weakened = bucket.Weakening{}

	var details []string
	if old.IsTamperedWith() {
		b.Acknowledged = b.Report.Tampering.LastSeen
		details = append(details, fsm.Plural(int(b.Report.Tampering.Objects), "object"))
	}
	if text := old.WeakeningText(); text != "" {
		details = append(details, text)
	}

	fsm.Put(tx, tx.Buckets, &b)
	tx.Detail = strings.Join(details, "; ")

	return b.ID, nil
}
