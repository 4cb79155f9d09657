package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bcm/agent"
	"bcm/api/agentapi"
	"bcm/cluster/raftstore"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// creationFile keeps the first log entry of a new cluster until it is committed, so that an
// interrupted creation resumes with the same identity.
const creationFile = "founding.cbor"

// A founder keeps the first state of its cluster for founders that come late. The file has the second name until
// all other files of the manager are written.
const (
	CharterFile    = "charter.json"
	NewCharterFile = "charter.new.json"
)

// FirstAdmin is the name of the first administrator of every cluster.
const FirstAdmin = "admin"

// CreateCluster creates the files of the first manager of a new cluster. hosts are the names
// and addresses for its certificate, and password is that of the first administrator. The
// cluster exists once its first log entry, from [PendingCreation], is committed.
func CreateCluster(dir string, id *agent.Identity, self fsm.NewNode, hosts []string, password string) error {
	csr, err := id.SigningRequest()
	if err != nil {
		return err
	}

	first, s, err := NewCluster(self, csr, hosts, pki.HashPassword(password))
	if err != nil {
		return err
	}

	data, err := table.Encode(first)
	if err != nil {
		return err
	}

	err = errors.Join(
		id.Accept(first.Cluster, first.Certificate.PEM, first.CACertificate, nil),
		s.Save(dir),
		agent.WriteFile(filepath.Join(dir, creationFile), data, 0o600),
	)
	if err != nil {
		return err
	}

	// The member's metadata comes last, because it marks the directory as that of a member.
	return raftstore.Create(dir, raftstore.Metadata{
		Cluster: first.Cluster,
		ID:      id.ID(),
		Name:    id.Name(),
	})
}

// NewCluster returns the first command and the secrets of a new cluster. hash is that of the first
// administrator's password.
func NewCluster(self fsm.NewNode, csr []byte, hosts []string, hash string) (*command.InitCluster, Secrets, error) {
	clusterID := pki.NewID()
	now := time.Now()
	ca, err := pki.NewCA(clusterID, now)
	if err != nil {
		return nil, Secrets{}, err
	}

	requested, err := pki.RequestedHosts(csr)
	if err != nil {
		return nil, Secrets{}, err
	}

	cert, err := ca.Sign(csr, pki.Identity{
		Cluster: clusterID,
		Kind:    pki.Manager,
		ID:      self.ID,
		Roles:   self.Roles,
	}, slices.Concat(hosts, requested), now, pki.ManagerLifetime)
	if err != nil {
		return nil, Secrets{}, err
	}

	row, err := agentapi.CertificateRow(cert, self.ID, self.Roles)
	if err != nil {
		return nil, Secrets{}, err
	}

	s := newSecrets()
	key, err := s.Key()
	if err != nil {
		return nil, Secrets{}, err
	}

	return &command.InitCluster{
		Format:        fsm.Version,
		Cluster:       clusterID,
		CACertificate: ca.CertPEM(),
		CAKey:         pki.Seal(key, "setting/"+fsm.CAKey, ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       pki.NewID(),
			Name:     FirstAdmin,
			Groups:   []string{fsm.Superusers},
			Password: hash,
		},
		Manager:     self,
		Certificate: row,
	}, s, nil
}

// PendingCreation returns the first log entry of a cluster whose creation is incomplete,
// or nil.
func PendingCreation(dir string) (*command.InitCluster, error) {
	data, err := os.ReadFile(filepath.Join(dir, creationFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	first := new(command.InitCluster)
	if err := table.Decode(data, first); err != nil {
		return nil, fmt.Errorf("%s: %w", creationFile, err)
	}

	return first, nil
}

// FinishCreation deletes the saved first log entry of a new cluster. Call it after the commit.
func FinishCreation(dir string) error { return os.Remove(filepath.Join(dir, creationFile)) }
