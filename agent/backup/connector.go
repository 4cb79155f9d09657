package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"bcm/agent"
	"bcm/agent/backup/volume"
	"bcm/agent/storage/blob"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// errNoStorageAddress is returned for a repository without a storage address.
var errNoStorageAddress = errors.New("no storage has the repository")

// Connector opens access to repositories on the storage nodes. Create it with [NewConnector]; it
// may be copied.
type Connector struct {
	peers    *agent.Peers
	cacheDir string
}

// NewConnector returns a Connector that authenticates with the node's identity. Repository data is
// cached in cacheDir, or not at all if cacheDir is empty.
func NewConnector(identity *pki.Holder, cacheDir string) Connector {
	return Connector{peers: agent.NewPeers(identity), cacheDir: cacheDir}
}

// Repo returns the repository that an order or a manager names. Its password must be decrypted.
// It uses the first storage, unless the access lists copies.
func (r Connector) Repo(a fsm.RepositoryAccess) (Repo, error) {
	if a.Password == "" {
		return Repo{}, fmt.Errorf("repository %s: %w: its password is missing", a.Namespace, ErrWrongKey)
	}
	if len(a.Storages) == 0 || a.Storages[0].Address == "" || a.Storages[0].ID == "" {
		return Repo{}, fmt.Errorf("repository %s: %w", a.Namespace, errNoStorageAddress)
	}

	storage := a.Storages[0]
	repo := Repo{
		Namespace: a.Namespace,
		Storage:   storage.ID,
		URLs:      []string{"https://" + storage.Address},
		HTTP:      r.peers.Client(storage.ID),
		Password:  a.Password,
		Key:       Key{File: a.Key, HasBackups: a.HasBackups, Refilling: a.Refilling},
		CacheDir:  r.cacheDir,
		Volumes:   volume.Fixed(r.locations(&a)...),
	}
	if a.AsOf.IsZero() {
		repo.Copies = r.copies(a.Copies)
	} else { // each storage has its own past
		repo.AsOf = a.AsOf.Time()
	}

	return repo, nil
}

func (r Connector) copies(listed []fsm.CopyAccess) *blob.Copies {
	var all []blob.Copy
	for _, c := range listed {
		all = append(all, blob.Copy{
			Namespace: c.Namespace,
			URL:       "https://" + c.Storage.Address,
			HTTP:      r.peers.Client(c.Storage.ID),
			Behind:    c.Behind,
			Shares:    c.Shares,
		})
	}

	return blob.NewCopies(all...)
}

// trashOf returns the deleted data whose contents a check must read back.
func (r Connector) trashOf(check fsm.GateCheck) (all []Trash) {
	if len(check.Lists) > 0 { // a manager of format 16 doesn't say where it is
		return []Trash{{}}
	}

	for _, at := range check.Trash {
		all = append(all, Trash{
			Namespace: at.Namespace,
			URLs:      []string{"https://" + at.Storage.Address},
			HTTP:      r.peers.Client(at.Storage.ID),
		})
	}

	return all
}

// locations returns where the further volumes of a repository are found.
func (r Connector) locations(a *fsm.RepositoryAccess) (all []volume.Location) {
	for _, v := range a.Volumes {
		location := volume.Location{Namespace: v.Namespace, Incomplete: v.Incomplete}
		location.Fence.Epoch, location.Fence.Index = v.Epoch, v.Index

		if v.Storage.Address != "" {
			location.URL, location.HTTP = "https://"+v.Storage.Address, r.peers.Client(v.Storage.ID)
		}

		all = append(all, location)
	}

	return all
}

// newestVolumes returns the volumes that the newest version of an order names. Backups and their
// readers may ask for more.
func (r Connector) newestVolumes(messenger agent.Messenger, o fsm.Order) volume.Set {
	set := volume.Set{Current: func() ([]volume.Location, <-chan struct{}) {
		newest, changed := messenger.Order()
		return r.locations(cmp.Or(newest.Repository, o.Repository)), changed
	}}

	set.Stripes = func() []string {
		newest, _ := messenger.Order()
		return cmp.Or(newest.Repository, o.Repository).Stripes
	}

	run, kind := o.ID, o.Kind
	if o.Reading != nil {
		run, kind = o.Reading.Run, fsm.OrderKind(o.Reading.Kind)
	}

	if kind == fsm.BackupOrder {
		set.Request = func(ctx context.Context, full string) error {
			return messenger.Report(ctx, &command.RequestVolume{Backup: run, Full: full})
		}
	}

	return set
}
