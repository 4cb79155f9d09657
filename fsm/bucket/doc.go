// Package bucket only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package bucket

import "bcm/fsm"

// Ownership is [fsm.BucketOwnership].
type Ownership = fsm.BucketOwnership
