package backup

import (
	"errors"
	"fmt"

	"bcm/agent"
	"bcm/fsm"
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
// If several storages are listed, the first is used.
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
		URLs:      []string{"https://" + storage.Address},
		HTTP:      r.peers.Client(storage.ID),
		Password:  a.Password,
		CacheDir:  r.cacheDir,
	}
	if !a.AsOf.IsZero() {
		repo.AsOf = a.AsOf.Time()
	}

	return repo, nil
}
