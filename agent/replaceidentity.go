package agent

import (
	"fmt"
	"io/fs"
	"os"

	"bcm/pki"
)

// ReplaceIdentity creates an identity with a new key for a node whose directory was lost; the
// node keeps its id. The error wraps fs.ErrExist if the directory already holds an identity.
func ReplaceIdentity(dir, id, name string) (*Identity, error) {
	i := &Identity{Holder: &pki.Holder{}, dir: dir}
	if _, err := os.Stat(i.path("node.json")); err == nil {
		return nil, fmt.Errorf("identity: %s: %w", i.path("node.json"), fs.ErrExist)
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("identity: %w", err)
	}
	if err := i.generate(name); err != nil {
		return nil, err
	}

	i.file.ID = id
	return i, i.save()
}
