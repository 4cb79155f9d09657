//go:build simulation

package kopia

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"os"

	"github.com/kopia/kopia/repo/format"

	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/backup/kopia/kdf/kdftest"
)

func init() {
	newKeyFile = newSmallKeyFile
	kdf.Register(hashDerivation, kdftest.Quick)
}

// hashDerivation makes a key from a password at once.
const hashDerivation = "only-for-the-simulation"

// newSmallKeyFile returns a key file with limits that kopia would refuse to set. With them, sources of
// kilobytes fill packs, and a few backups fill an epoch of indexes.
func newSmallKeyFile(_ context.Context, password string) ([]byte, error) {
	secret := func() []byte { return []byte(rand.Text() + rand.Text())[:32] }
	file := &format.KopiaRepositoryJSON{
		UniqueID:               secret(),
		KeyDerivationAlgorithm: hashDerivation,
		EncryptionAlgorithm:    format.DefaultFormatEncryption,
	}

	config := &format.RepositoryConfig{ContentFormat: newFormat().BlockFormat}
	config.HMACSecret, config.MasterKey = secret(), file.UniqueID // the judge reads blobs without a password
	config.MaxPackSize, config.Splitter = 128<<10, "DYNAMIC-128K-BUZHASH"

	key, err := file.DeriveFormatEncryptionKeyFromPassword(password)
	if err := errors.Join(err, config.ResolveFormatVersion()); err != nil {
		return nil, err
	}

	epochs := &config.EpochParameters
	if os.Getenv("BCM_SIMULATED_QUICK_EPOCHS") == "" {
		epochs.EpochAdvanceOnCountThreshold, epochs.FullCheckpointFrequency = 3, 2
	} else { // for tests in which no days pass
		epochs.EpochAdvanceOnCountThreshold = 1
		epochs.MinEpochDuration, epochs.CleanupSafetyMargin = 0, 0
	}

	if err := file.EncryptRepositoryConfig(config, key); err != nil {
		return nil, err
	}

	return json.Marshal(file)
}
