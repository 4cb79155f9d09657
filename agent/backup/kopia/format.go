package kopia

import (
	"context"
	"errors"

	"github.com/kopia/kopia/repo"
	"github.com/kopia/kopia/repo/format"
	"github.com/kopia/kopia/snapshot/policy"

	"bcm/agent/backup/kopia/kdf"
	"bcm/agent/backup/kopia/provider"
	"bcm/agent/backup/kopia/source"
)

// The format of new repositories. It is fixed here because kopia's defaults may change, and
// then older versions of this program couldn't read new repositories. Existing repositories
// keep their format.
const (
	repositoryVersion = format.Version(3)
	// hashAlgorithm identifies equal data. kopia's default BLAKE2B would take a quarter of a
	// backup's CPU time; this algorithm takes a fifth of that.
	hashAlgorithm       = "BLAKE3-256-128"
	encryptionAlgorithm = "AES256-GCM-HMAC-SHA256"
	splitterAlgorithm   = "DYNAMIC-4M-BUZHASH"
	packBytes           = 20 << 20
	indexVersion        = 2
)

// newFormat returns the options for a new repository. Error correction is off: there are copies
// on other storages.
func newFormat() *repo.NewRepositoryOptions {
	return &repo.NewRepositoryOptions{
		BlockFormat: format.ContentFormat{
			Hash:       hashAlgorithm,
			Encryption: encryptionAlgorithm,
			MutableParameters: format.MutableParameters{
				Version:      repositoryVersion,
				MaxPackSize:  packBytes,
				IndexVersion: indexVersion,
			},
		},
		ObjectFormat:                      format.ObjectFormat{Splitter: splitterAlgorithm},
		FormatBlockKeyDerivationAlgorithm: kdf.PBKDF2,
	}
}

// maintainer is the user and host name for kopia on all nodes: kopia allows maintenance only to
// one user.
const maintainer = "bcm"

// ensureKeepAllPolicy stores a policy that keeps all snapshots in a repository that has none. kopia
// applies the stored policy at each checkpoint, and its default would delete snapshots.
func (h *handle) ensureKeepAllPolicy(ctx context.Context, rep repo.Repository) error {
	missing, err := provider.Retry(ctx, func() (bool, error) {
		_, err := policy.GetDefinedPolicy(ctx, rep, policy.GlobalPolicySourceInfo)
		if errors.Is(err, policy.ErrPolicyNotFound) {
			return true, nil
		}
		return false, provider.ClassifyRead(err)
	})
	if err != nil || !missing {
		return err
	}

	return classifyWrite(ctx, repo.WriteSession(ctx, h.rep, repo.WriteSessionOptions{Purpose: "policy"},
		func(ctx context.Context, w repo.RepositoryWriter) error {
			return policy.SetPolicy(ctx, w, policy.GlobalPolicySourceInfo, source.Policy())
		}))
}

// classifyWrite classifies an error from a write session. The error that ended the run takes
// precedence, as kopia may have turned it into another one.
func classifyWrite(ctx context.Context, err error) error {
	if failure := provider.OperationOf(ctx).Err(); failure != nil {
		return failure
	}
	return provider.Classify(err)
}
