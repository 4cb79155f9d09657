package blob

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Names of HTTP headers.
const (
	// HeaderSum is the SHA-256 of a blob in hexadecimal.
	HeaderSum = "X-Sha256"
	// HeaderQuickSum is the XXH64 of an upload in hexadecimal. Nodes of 0.13.0 wait for it in a response.
	HeaderQuickSum = "Bcm-Xxh64"
	// HeaderCreated is when the storage stored the blob, in nanoseconds since 1970.
	HeaderCreated = "Bcm-Created"
	// HeaderError is the error code.
	HeaderError = "Bcm-Error"
	// HeaderFence is the fence of the client's order, in the format of [Fence.String].
	HeaderFence = "Bcm-Fence"
	// HeaderHeadroom asks the storage to refuse an upload as full if it is nearly full.
	HeaderHeadroom = "Bcm-Headroom"
	// HeaderPurpose is the [Purpose] of an upload.
	HeaderPurpose = "Bcm-Purpose"
	// HeaderMove marks a read that may wait for other transfers.
	HeaderMove = "Bcm-Move"
	// HeaderRemains asks the storage for what is left of a blob if it is damaged.
	HeaderRemains = "Bcm-Remains"
	// HeaderMaxAge limits the age of what a cache may serve, in nanoseconds; see [FromMedium].
	HeaderMaxAge = "Bcm-Max-Age"
	// HeaderEqual says that a listing leaves out the stored blobs, because the client has sent their digest.
	HeaderEqual = "Bcm-Equal"
	// HeaderDigest says that a listing has only the newer blobs. It is the hexadecimal [Digest] of all.
	HeaderDigest = "Bcm-Digest"
)

// Error codes.
const (
	CodeInvalid   = "invalid"   // the request is wrong; repeating it is pointless
	CodeForbidden = "forbidden" // the peer has no right to do this
	CodeNoGrant   = "no-grant"  // the cluster has not given the peer this right, or has taken it back
	CodeStale     = "stale"     // the storage's access table is missing or too old; try again
	CodeMissing   = "missing"   // the blob doesn't exist
	CodeExists    = "exists"    // the blob exists
	CodeYoung     = "young"     // the blob hasn't reached the minimum age for deletion
	CodeQuota     = "quota"     // the namespace's quota would be exceeded
	CodeFull      = "full"      // the storage's disk is full
	CodeChecksum  = "checksum"  // the content doesn't match the checksum
	CodeFailed    = "failed"    // internal error of the storage; try again
)

const (
	maxNamespace = 63
	maxName      = 200
)

// ErrName is wrapped when the name of a namespace or blob is invalid.
var ErrName = errors.New("not a valid name")

// CheckNamespace returns an error unless ns has 1 to 63 characters a-z, 0-9, '-' and '_' and
// begins with a letter or digit.
func CheckNamespace(ns string) error {
	if ns == "" || len(ns) > maxNamespace || ns[0] == '-' || ns[0] == '_' {
		return fmt.Errorf("%w: namespace %q", ErrName, ns)
	}

	for i := range len(ns) {
		c := ns[i]
		if !isLower(c) && !isDigit(c) && c != '-' && c != '_' {
			return fmt.Errorf("%w: namespace %q", ErrName, ns)
		}
	}

	return nil
}

// CheckName returns an error unless name has 1 to 200 characters a-z, A-Z, 0-9, '-', '_' and
// '.' and begins with a letter, a digit or '_'. So a valid name can't point outside its
// directory.
func CheckName(name string) error {
	if name == "" || len(name) > maxName || name[0] == '-' || name[0] == '.' {
		return fmt.Errorf("%w: blob %q", ErrName, name)
	}

	for i := range len(name) {
		c := name[i]
		if !isLower(c) && !isUpper(c) && !isDigit(c) && c != '-' && c != '_' && c != '.' {
			return fmt.Errorf("%w: blob %q", ErrName, name)
		}
	}

	return nil
}

func isLower(c byte) bool { return c >= 'a' && c <= 'z' }
func isUpper(c byte) bool { return c >= 'A' && c <= 'Z' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// KeyName is the name of the blob with the key of a repository. No other blob can be read without it.
const KeyName = "kopia.repository"

// DescriptionPrefix begins the names of the blobs with a repository's sealed password and settings.
const DescriptionPrefix = "kopia.bcm-description."

// IsReplaceable reports whether a peer with the right to delete may replace the blob. This is
// true for one name, the engine's record of the last maintenance.
func IsReplaceable(name string) bool { return name == "kopia.maintenance" }

// IsSessionMarker reports whether a blob marks a running session of the engine, which removes it at
// the end. No backup depends on such a blob, so a peer with the right to write may delete it.
func IsSessionMarker(name string) bool { return strings.HasPrefix(name, "s") }

// Info is the metadata of a blob.
type Info struct {
	Name    string
	Size    int64
	Created time.Time // by the storage's clock
	Sum     [32]byte  // SHA-256; zero in listings
	Lost    bool      // the storage should have the blob but can't serve it; only in listings that include lost blobs
}

// Fence orders the assignments of a right: a later assignment has a greater fence. It consists
// of the recovery epoch and the raft index of the assignment. The zero value means no fence.
type Fence struct {
	Epoch, Index uint64
}

// Less reports whether f is older than g.
func (f Fence) Less(g Fence) bool {
	return f.Epoch < g.Epoch || f.Epoch == g.Epoch && f.Index < g.Index
}

// String returns the fence as "epoch.index".
func (f Fence) String() string {
	return strconv.FormatUint(f.Epoch, 10) + "." + strconv.FormatUint(f.Index, 10)
}

// ParseFence parses the format of [Fence.String]. The error wraps [ErrName].
func ParseFence(s string) (Fence, error) {
	epoch, index, ok := strings.Cut(s, ".")
	if !ok {
		return Fence{}, fmt.Errorf("%w: fence %q", ErrName, s)
	}

	e, err := strconv.ParseUint(epoch, 10, 64)
	if err != nil {
		return Fence{}, fmt.Errorf("%w: fence %q", ErrName, s)
	}

	i, err := strconv.ParseUint(index, 10, 64)
	if err != nil {
		return Fence{}, fmt.Errorf("%w: fence %q", ErrName, s)
	}

	return Fence{Epoch: e, Index: i}, nil
}

// ListingLine is one line of a listing: a blob, or the end mark.
type ListingLine struct {
	Name    string `json:"name,omitempty"`
	Size    int64  `json:"size,omitempty"`
	Created int64  `json:"created,omitempty"` // nanoseconds since 1970
	Lost    bool   `json:"lost,omitempty"`
	End     bool   `json:"end,omitempty"`
	Count   int    `json:"count,omitempty"` // in the end mark: number of blobs
}
