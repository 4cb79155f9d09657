package dev

import (
	"context"
	"net/http"
	"os"
	"path/filepath"

	"bcm/api/client"
	"bcm/pki"
	"bcm/pki/kit"
)

// setPassphrase lets a new grid copy its state to the storages, without which no client is protected. The passphrase
// is in the grid's directory, for a trial of the recovery.
func (g *localGrid) setPassphrase(ctx context.Context) error {
	passphrase := pki.NewManagerSecret().Passphrase()
	if err := os.WriteFile(filepath.Join(g.options.dir, "passphrase"), []byte(passphrase+"\n"), 0o600); err != nil {
		return err
	}

	key, err := kit.NewKeyForRandomPassphrase(passphrase)
	if err != nil {
		return err
	}

	change := client.StateCopiesChange{
		Key: &client.StateKeyInput{Recipient: key.Recipient, Identity: key.Identity, Secret: key.Secret()},
	}

	return g.api.Ask(ctx, http.MethodPatch, "/v1/cluster/state-copies", change, nil)
}
