// Package order only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package order

import "bcm/fsm"

// The types.
type (
	VolumeAccess = fsm.VolumeAccess
	KnownBackup  = fsm.KnownBackup
	BackupState  = fsm.BackupState
)

// Their values.
const (
	Unfinished = fsm.UnfinishedBackup
	Resumable  = fsm.ResumableBackup
	Ended      = fsm.EndedBackup
	Erased     = fsm.ErasedBackup
)
