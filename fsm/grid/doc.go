// Package grid only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package grid

import "bcm/fsm"

type (
	// Addresses is [fsm.Addresses].
	Addresses = fsm.Addresses
	// NewNode is [fsm.NewNode].
	NewNode = fsm.NewNode
	// Probe is [fsm.AddressProbe].
	Probe = fsm.AddressProbe
)

// Their values.
const (
	RoleManager       = fsm.RoleManager
	RoleBackupManager = fsm.RoleBackupManager
	RoleStorage       = fsm.RoleStorage
	RoleSesam         = fsm.RoleSesam
	RoleClient        = fsm.RoleClient
)
