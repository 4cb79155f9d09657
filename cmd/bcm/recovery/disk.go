package recovery

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/pki/kit"
)

// DiskCopy is the newest copy of the state in the directory of a storage, decrypted. "bcm setup" recovers from it.
type DiskCopy struct{ kit *openedKit }

// OpenDiskCopy reads the passphrase from a file, or asks for it if file is empty.
func OpenDiskCopy(cmd *cobra.Command, dir, file string) (DiskCopy, error) {
	k, err := newestCopy(dir, time.Time{}, passphraseUnlocker(cmd, file), cmd.ErrOrStderr())
	return DiskCopy{k}, err
}

// CheckDiskCopy returns an error unless the passphrase opens the newest copy in the directory of a storage. The error
// wraps [kit.ErrPassphrase] if the copy has another one.
func CheckDiskCopy(dir, passphrase string) error {
	var key *kit.Key
	unlock := func(l kit.Lock) (_ *kit.Key, err error) {
		if key != nil { // deriving it takes a second
			return l.WithSecret(key.Secret())
		}

		key, err = l.Open(passphrase)
		return key, err
	}

	k, err := newestCopy(dir, time.Time{}, unlock, io.Discard)
	if err == nil {
		k.close()
	}

	return err
}

// SavedAt returns when the copy was made.
func (d DiskCopy) SavedAt() time.Time { return d.kit.CreatedAt }

// Close closes the copy's file.
func (d DiskCopy) Close() { d.kit.close() }

// Rebuilt is a manager that has not run yet.
type Rebuilt struct {
	Manager fsm.Node   // as it was before its loss
	Others  []fsm.Node // the other managers in the copy, which State lacks
	Running []fsm.Node // those of all managers that still answer
	State   *fsm.View

	WasRemovable bool // the disk of the recovery was removable, and is a fixed storage in State
}

// Rebuild writes the files of a manager into c.DataDir. If a manager has shared its machine with the storage that
// has the given id, it takes that one. localAddress is where agents on this host will reach it.
func (d DiskCopy) Rebuild(ctx context.Context, c config.Config, storage, localAddress string) (Rebuilt, error) {
	from, err := d.kit.source()
	if err != nil {
		return Rebuilt{}, err
	}

	from.Beside, from.LocalAddress = storage, localAddress
	out, err := from.rebuild(c.DataDir, quietLogger(c))
	if err != nil {
		return Rebuilt{}, err
	}

	id, err := datadir.Identity(c.DataDir)
	if err != nil {
		return Rebuilt{}, err
	}

	return Rebuilt{
		Manager: out.Manager,
		Others:  out.Removed,
		Running: reachableManagers(ctx, id, append([]fsm.Node{out.Manager}, out.Removed...)),
		State:   out.State,

		WasRemovable: out.WasRemovable,
	}, nil
}

// PrintAccessToCheck lists the access that may have been revoked after the copy was made.
func (r Rebuilt) PrintAccessToCheck(w io.Writer) { printAccessToCheck(w, r.State) }
