package options

// Trim is what a copy does with blobs that its source no longer has.
type Trim string

// The ways to trim. Blobs are never deleted at once, nor while they are younger than the
// minimum age of the storage; the storage itself enforces that.
const (
	TrimNone    Trim = ""        // keep them
	TrimBounded Trim = "bounded" // delete them, unless there are suspiciously many
	TrimAll     Trim = "all"     // delete them; a person asked for it
)
