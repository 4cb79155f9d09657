package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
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

// FirstAdmin is the name of the first administrator of every cluster.
const FirstAdmin = "admin"

// CreateCluster creates the files of the first manager of a new cluster. hosts are the names
// and addresses for its certificate, and password is that of the first administrator. The
// cluster exists once its first log entry, from [PendingCreation], is committed.
func CreateCluster(dir string, id *agent.Identity, self fsm.NewNode, hosts []string, password string) error {
	clusterID := pki.NewID()
	now := time.Now()
	ca, err := pki.NewCA(clusterID, now)
	if err != nil {
		return err
	}

	csr, err := id.SigningRequest()
	if err != nil {
		return err
	}

	cert, err := ca.Sign(csr, pki.Identity{
		Cluster: clusterID,
		Kind:    pki.Manager,
		ID:      id.ID(),
		Roles:   self.Roles,
	}, hosts, now, pki.ManagerLifetime)
	if err != nil {
		return err
	}

	row, err := agentapi.CertificateRow(cert, id.ID(), self.Roles)
	if err != nil {
		return err
	}

	s := newSecrets()
	key, err := s.Key()
	if err != nil {
		return err
	}

	first := command.InitCluster{
		Cluster:       clusterID,
		CACertificate: ca.CertPEM(),
		CAKey:         pki.Seal(key, "setting/"+fsm.CAKey, ca.KeyPEM()),
		Admin: command.CreateUser{
			ID:       pki.NewID(),
			Name:     FirstAdmin,
			Groups:   []string{fsm.Superusers},
			Password: pki.HashPassword(password),
		},
		Manager:     self,
		Certificate: row,
	}

	data, err := table.Encode(first)
	if err != nil {
		return err
	}

	err = errors.Join(
		id.Accept(clusterID, cert, ca.CertPEM(), nil),
		s.Save(dir),
		agent.WriteFile(filepath.Join(dir, creationFile), data, 0o600),
	)
	if err != nil {
		return err
	}

	// The member's metadata comes last, because it marks the directory as that of a member.
	return raftstore.Create(dir, raftstore.Metadata{
		Cluster: clusterID,
		ID:      id.ID(),
		Name:    id.Name(),
	})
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
