package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"bcm/agent"
	"bcm/fsm"
	"bcm/internal/jsonfile"
	"bcm/pki"
)

// IdentityDir is the folder with the certificate and the key of a node, below its data directory.
const IdentityDir = "identity"

// OpenIdentity opens the identity of a node. A new node gets an ID, and the name.
func OpenIdentity(dir, name string) (*agent.Identity, error) {
	return agent.OpenIdentity(filepath.Join(dir, IdentityDir), name)
}

// Identity returns the identity in a data directory, or nil if there is none.
func Identity(dir string) (*agent.Identity, error) {
	if _, err := os.Stat(filepath.Join(dir, IdentityDir, "node.json")); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return OpenIdentity(dir, "")
}

// Secrets are shared by all managers of a cluster and known to nobody else. The file is
// readable only by its owner. Together with a snapshot it allows recovering the cluster,
// and reading all data in it.
type Secrets struct {
	ClusterKey []byte   `json:"cluster_key"`
	GossipKeys [][]byte `json:"gossip_keys"`
	Seeds      []string `json:"seeds,omitempty"` // addresses to start gossip from

	Authority
}

// Authority is the CA from the state, with its encrypted key. A manager whose certificate expired
// while it was offline can sign a new one with it.
type Authority struct {
	CACertificate []byte `json:"ca_certificate,omitempty"`
	CAKey         []byte `json:"ca_key,omitempty"`
	RotationSteps int    `json:"ca_rotation_steps,omitempty"` // tells which of two is newer
}

// AuthorityOf returns the CA of a state.
func AuthorityOf(v *fsm.View) Authority {
	return Authority{v.Setting(fsm.CACertificate), v.Setting(fsm.CAKey), v.Rotation().Steps}
}

// SecretsFile is the file with the secrets of the cluster, below the data directory of a manager.
const SecretsFile = "secrets.json"

func newSecrets() Secrets {
	key, gossip := pki.NewSecret(), pki.NewSecret()
	return Secrets{ClusterKey: key[:], GossipKeys: [][]byte{gossip[:]}}
}

// Key returns the cluster key, which encrypts the secrets in the state.
func (s Secrets) Key() (pki.Key, error) {
	var k pki.Key
	if len(s.ClusterKey) != len(k) {
		return k, fmt.Errorf("%s: the cluster key has %d bytes, not %d", SecretsFile, len(s.ClusterKey), len(k))
	}

	copy(k[:], s.ClusterKey)
	return k, nil
}

// Save writes the secrets to the data directory of a manager.
func (s Secrets) Save(dir string) error { return secretsFileIn(dir).Write(s) }

func secretsFileIn(dir string) jsonfile.File[Secrets] {
	return secretsFileAt(filepath.Join(dir, SecretsFile))
}

func secretsFileAt(path string) jsonfile.File[Secrets] {
	return jsonfile.File[Secrets]{
		Path:   path,
		Mode:   0o600,
		Format: 1,
	}
}

// LoadSecrets reads the secrets in the data directory of a manager.
func LoadSecrets(dir string) (Secrets, error) {
	s, err := secretsFileIn(dir).Read()
	if errors.Is(err, fs.ErrNotExist) {
		return s, fmt.Errorf("the cluster's secrets: %w; copy the file from another manager", err)
	}
	if err != nil {
		return s, fmt.Errorf("the cluster's secrets: %w", err)
	}

	return s, nil
}

// ReadSecrets reads the secrets of a manager from a copy of its file.
func ReadSecrets(path string) (Secrets, error) {
	s, err := secretsFileAt(path).Read()
	if err == nil {
		_, err = s.Key()
	}
	if err != nil {
		return s, fmt.Errorf("this can't be used as the %s of a manager: %w", SecretsFile, err)
	}

	return s, nil
}

// DecodeSecrets decodes the contents of a manager's file of secrets.
func DecodeSecrets(data []byte) (Secrets, error) { return secretsFileAt(SecretsFile).Decode(data) }
