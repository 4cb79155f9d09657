package kopia

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"time"

	"bcm/agent/backup"
	"bcm/agent/storage/blob"
)

// handleKey is the same for calls that can share an open repository.
type handleKey struct {
	repository   [sha256.Size]byte
	isFromMedium bool   // its cache of segments has only such reads
	owner        string // see [withOwnHandle]
}

func keyOf(ctx context.Context, r backup.Repo, mode mode, keyFile []byte) handleKey {
	owner, _ := ctx.Value(ownerKey{}).(string)

	return handleKey{
		repository:   sha256.Sum256([]byte(cacheName(r, mode, keyFile) + "\x00" + r.Password + "\x00" + r.CacheDir)),
		isFromMedium: !blob.MediumSince(ctx).IsZero(),
		owner:        owner,
	}
}

type ownerKey struct{}

// withOwnHandle returns a context that opens the repository anew, and shares it with nobody. An open repository
// remembers its indexes and manifests, so a verification would not notice that the storage has damaged them.
func withOwnHandle(ctx context.Context) context.Context {
	return context.WithValue(ctx, ownerKey{}, rand.Text())
}

// cacheName is the same for handles that can share a cache. An address may pass to another storage, and
// a namespace may get another key.
func cacheName(r backup.Repo, mode mode, keyFile []byte) string {
	sum := sha256.Sum256([]byte(strings.Join([]string{
		string(mode),
		r.Storage,
		strings.Join(r.URLs, " ") + r.Copies.Key(), // a verification must not see data of other copies
		r.AsOf.UTC().Format(time.RFC3339Nano),
		string(keyFile),
	}, "\x00")))

	return r.Namespace + "-" + hex.EncodeToString(sum[:8])
}
