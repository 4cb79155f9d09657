package backup

import (
	"errors"
	"fmt"

	"bcm/fsm"
)

// WithNodeName adds the node's name to an error about the node's own disk.
func WithNodeName(err error, node string) error {
	if node == "" || !errors.Is(err, ErrDisk) {
		return err
	}
	return fmt.Errorf("node %s: %w", node, err)
}

// Errors of an [Engine].
var (
	// ErrExists: the repository exists already.
	ErrExists = errors.New("repository exists")
	// ErrNoRepository: the namespace has no repository.
	ErrNoRepository = fsm.WithCause(fsm.CauseNoRepository, errors.New("no repository in the namespace"))
	// ErrNoKey: the repository exists, but neither the storage nor the cluster has its key.
	ErrNoKey = errors.New("the repository's key file (kopia.repository) is missing or unusable, " +
		"and a new one would not open its backups")
	// ErrOtherKey: the storage has data that the repository's key doesn't open.
	ErrOtherKey = errors.New("the repository has two keys: a part of its data was stored with another key file")
	// ErrRefilling: the repository can't be written to until the storage has it back.
	ErrRefilling = errors.New("the storage has lost this repository and is getting it back from a copy; " +
		"run the backup again when the alert storage_put_back has ended")
	// ErrLostMeanwhile: the snapshot of a backup was damaged before the backup ended.
	ErrLostMeanwhile = fsm.WithCause(fsm.CauseDamage,
		errors.New("the storage has lost data during the backup; run the backup again to store it anew"))
	// ErrCanceled: the context ended.
	ErrCanceled = errors.New("cancelled")
	// ErrQuota: the storage has no space left, on its disk or in the quota.
	ErrQuota = errors.New("no room on the storage")
	// ErrForbidden: this node doesn't have the required access to the repository's namespace.
	ErrForbidden = errors.New("refused by the storage")
	// ErrUnavailable: the storage couldn't be reached for too long.
	ErrUnavailable = errors.New("storage unavailable")
	// ErrWrongKey: this is not the repository's password.
	ErrWrongKey = fsm.WithCause(fsm.CauseDamage, errors.New("wrong repository password"))
	// ErrCorrupt: data of the repository is missing or damaged.
	ErrCorrupt = fsm.ErrDamaged
	// ErrLeaseLost: this node no longer holds the lease.
	ErrLeaseLost = errors.New("maintenance lease lost")
	// ErrFenced: a later attempt of the run has stored its snapshot.
	ErrFenced = errors.New("a later attempt has taken over")
	// ErrSource: the source can't be backed up.
	ErrSource = errors.New("source")
	// ErrTarget: can't write to the target of a restore.
	ErrTarget = errors.New("target")
	// ErrRefused: a restore can't be done as it was asked for. The backup is not at fault.
	ErrRefused = errors.New("refused")
	// ErrNotFound: the snapshot, or the path in it, doesn't exist.
	ErrNotFound = errors.New("not found")
	// ErrQuery: the search text is empty.
	ErrQuery = errors.New("invalid search")
	// ErrDisk: this node can't write to its own disk, where it caches data of the repository.
	ErrDisk = errors.New("can't write to its own disk")
	// ErrClock: the clocks of this node and the storage differ too much.
	ErrClock = errors.New("clocks differ")
)
