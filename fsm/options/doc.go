// Package options only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package options

import "bcm/fsm"

// Readers is [fsm.Readers].
type Readers = fsm.Readers

// AutoReaders is [fsm.AutoReaders].
const AutoReaders = fsm.AutoReaders
