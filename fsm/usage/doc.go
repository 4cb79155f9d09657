// Package usage only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package usage

import "bcm/fsm"

// Release is [fsm.Release].
type Release = fsm.Release
