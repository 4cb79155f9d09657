package kopia

import (
	_ "unsafe" // for go:linkname

	kopiablob "github.com/kopia/kopia/repo/blob"
)

// cachedPrefixes are the blobs whose listings and changes kopia records in its cache, for storages whose listings
// lag. Ours don't. The records cost a backup ten flushes. And an expired listing becomes valid when the clock is
// set back; backups then go into a closed epoch, where nobody finds them. kopia has no option against this.
//
//go:linkname cachedPrefixes github.com/kopia/kopia/repo/content.cachedIndexBlobPrefixes
var cachedPrefixes []kopiablob.ID

func init() { cachedPrefixes = cachedPrefixes[:0] }
