package datadir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"bcm/agent"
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
