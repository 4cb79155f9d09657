// Package order only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package order

import "bcm/fsm"

type (
	// VolumeAccess is [fsm.VolumeAccess].
	VolumeAccess = fsm.VolumeAccess
	// KnownBackup is [fsm.KnownBackup].
	KnownBackup = fsm.KnownBackup
	// BackupState is [fsm.BackupState].
	BackupState = fsm.BackupState
)

// Their values.
const (
	Unfinished = fsm.UnfinishedBackup
	Resumable  = fsm.ResumableBackup
	Ended      = fsm.EndedBackup
	Erased     = fsm.ErasedBackup
)
