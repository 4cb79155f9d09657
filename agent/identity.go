package agent

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bcm/fsm"
	"bcm/internal/jsonfile"
	"bcm/pki"
)

// Identity is a node's identity, stored in a directory:
//
//	node.json         id, name, cluster, last known managers
//	key.pem           private key, which never leaves the node
//	certificate.pem   certificate issued by the cluster
//	ca.pem            trusted CA certificates
//
// The key never changes: by it the cluster recognises a node that was away until its
// certificate expired. The methods are safe for concurrent use.
type Identity struct {
	// Holder provides the certificate for TLS connections. It is empty until the node is
	// admitted.
	Holder *pki.Holder

	dir string
	key []byte

	outdated chan struct{} // has an entry if the certificate or the roots should be renewed
	trust    atomic.Pointer[parsedTrust]

	mu   sync.Mutex
	file nodeFile
}

// nodeFile is the content of node.json.
type nodeFile struct {
	Format   int        `json:"format"`
	ID       string     `json:"id"`
	Name     string     `json:"name"`
	Cluster  string     `json:"cluster,omitempty"` // "" until admitted
	Managers []fsm.Peer `json:"managers,omitempty"`
	// host names to look managers up by when their addresses have changed
	ManagerNames []string `json:"manager_names,omitempty"`
	Token        string   `json:"token,omitempty"` // id of the join token last used

	FormerPins []string `json:"former_pins,omitempty"` // of the roots before each rotation
}

const nodeFormat = 1

// ErrExpired is wrapped when the node's certificate isn't valid now: it expired while the node
// was away, or was issued by a manager whose clock was ahead.
var ErrExpired = errors.New("the node's certificate is not valid now")

// OpenIdentity reads the identity in dir or creates one that isn't admitted to a cluster yet.
// The name can change until the node is admitted; "" keeps the present one.
func OpenIdentity(dir, name string) (*Identity, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}

	i := &Identity{Holder: &pki.Holder{}, dir: dir, outdated: make(chan struct{}, 1)}
	var err error
	i.file, err = i.nodeJSON().Read()
	if errors.Is(err, fs.ErrNotExist) {
		return i, i.generate(name)
	}
	if err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}

	if i.file.Cluster == "" && name != "" && name != i.file.Name {
		i.file.Name = name
		if err := i.save(); err != nil {
			return nil, err
		}
	}

	return i, i.load()
}

// generate creates the id and key of a new node.
func (i *Identity) generate(name string) error {
	key, err := pki.NewKey()
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	if err := WriteFile(i.path("key.pem"), key, 0o600); err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	i.key = key
	i.file = nodeFile{
		Format: nodeFormat,
		ID:     pki.NewID(),
		Name:   name,
	}

	return i.save()
}

// load reads the key and, if the node is admitted, its certificate.
func (i *Identity) load() error {
	var err error
	if i.key, err = os.ReadFile(i.path("key.pem")); err != nil {
		return fmt.Errorf("identity: the key of node %s is gone: %w; remove %s and join the grid again",
			i.file.ID, err, i.dir)
	}
	if i.file.Cluster == "" {
		return nil
	}

	cert, err := os.ReadFile(i.path("certificate.pem"))
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	ca, err := os.ReadFile(i.path("ca.pem"))
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	return i.install(cert, ca, i.file.Cluster)
}

// install installs a certificate after checking that it belongs to this node.
func (i *Identity) install(cert, ca []byte, cluster string) error {
	trial := &pki.Holder{}
	if err := trial.Set(cert, i.key, ca); err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	id := trial.Identity()
	if id.ID != i.file.ID || id.Cluster != cluster {
		return fmt.Errorf(
			"identity: the certificate belongs to node %s in cluster %s, "+
				"but this is node %s in cluster %s; is %s the directory of another node?",
			id.ID, id.Cluster, i.file.ID, cluster, i.dir)
	}

	if err := i.Holder.Set(cert, i.key, ca); err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	return nil
}

func (i *Identity) path(name string) string { return filepath.Join(i.dir, name) }

func (i *Identity) nodeJSON() jsonfile.File[nodeFile] {
	return jsonfile.File[nodeFile]{
		Path:   i.path("node.json"),
		Mode:   0o600,
		Format: nodeFormat,
	}
}

func (i *Identity) save() error {
	if err := i.nodeJSON().Write(i.file); err != nil {
		return fmt.Errorf("identity: %w", err)
	}
	return nil
}

// ID returns the node's id, which never changes.
func (i *Identity) ID() string { return i.file.ID }

// Name returns the name under which the node joined or will join.
func (i *Identity) Name() string { return i.file.Name }

// Key returns the node's private key in PEM.
func (i *Identity) Key() []byte { return slices.Clone(i.key) }

// Cluster returns the id of the node's cluster, "" until the node is admitted.
func (i *Identity) Cluster() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.file.Cluster
}

// Managers returns the last known managers.
func (i *Identity) Managers() []fsm.Peer {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.file.Managers)
}

// CheckUsable returns nil if the node can connect to its cluster without a token. Otherwise the
// error is [pki.ErrNoIdentity] (not admitted yet) or wraps [ErrExpired].
func (i *Identity) CheckUsable(now time.Time) error {
	cert := i.Holder.Certificate()
	if cert == nil {
		return pki.ErrNoIdentity
	}
	if !i.Holder.Valid(now) {
		return fmt.Errorf("%w, but from %s to %s",
			ErrExpired, cert.NotBefore.UTC().Format(time.RFC3339), cert.NotAfter.UTC().Format(time.RFC3339))
	}

	return nil
}

// SigningRequest returns a certificate signing request. hosts are the names and addresses by which
// users reach a manager; other nodes pass none.
func (i *Identity) SigningRequest(hosts ...string) ([]byte, error) {
	return pki.NewCSR(i.key, hosts...)
}

// Accept stores a certificate issued by the cluster, the trusted CA certificates and the
// managers (nil keeps the known ones). It changes nothing if the certificate isn't this node's
// or the node belongs to another cluster.
func (i *Identity) Accept(cluster string, cert, ca []byte, managers []fsm.Peer) error {
	i.mu.Lock()
	defer i.mu.Unlock()

	if i.file.Cluster != "" && i.file.Cluster != cluster {
		return fmt.Errorf("identity: %s belongs to cluster %s and cannot join cluster %s; use another data directory",
			i.dir, i.file.Cluster, cluster)
	}
	old := i.Holder.Bundle()
	if err := i.install(cert, ca, cluster); err != nil {
		return err
	}

	var err error
	pin, unreadable := pki.Pin(old)
	if unreadable == nil && !bytes.Equal(old, ca) {
		// Whenever the process stops, the roots on the disk must verify the certificate there.
		i.file.FormerPins = append(i.file.FormerPins, pin)
		err = cmp.Or(i.save(), WriteFile(i.path("ca.pem"), slices.Concat(old, ca), 0o644))
	}

	if err == nil {
		err = WriteFile(i.path("certificate.pem"), cert, 0o644)
	}
	if err == nil {
		err = WriteFile(i.path("ca.pem"), ca, 0o644)
	}
	if err != nil {
		return fmt.Errorf("identity: %w", err)
	}

	i.file.Cluster = cluster
	if managers != nil {
		i.file.Managers = managers
	}

	return i.save()
}

// SetManagers stores the managers for the next start.
func (i *Identity) SetManagers(managers []fsm.Peer) error {
	i.mu.Lock()
	defer i.mu.Unlock()

	if len(managers) == 0 || slices.Equal(managers, i.file.Managers) {
		return nil
	}

	i.file.Managers = slices.Clone(managers)
	return i.save()
}

// ManagerNames returns the host names stored by [Identity.SetManagerNames].
func (i *Identity) ManagerNames() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.file.ManagerNames)
}

// SetManagerNames stores host names of managers, for when their addresses change.
func (i *Identity) SetManagerNames(names []string) error {
	i.mu.Lock()
	defer i.mu.Unlock()

	if len(names) == 0 || slices.Equal(names, i.file.ManagerNames) {
		return nil
	}

	i.file.ManagerNames = slices.Clone(names)
	return i.save()
}

// JoinTokenID returns the id of the join token last used, "" if unknown.
func (i *Identity) JoinTokenID() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.file.Token
}

// SetJoinTokenID stores the id of the join token that the node used.
func (i *Identity) SetJoinTokenID(id string) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.file.Token = id
	return i.save()
}
