// Package grid only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/fsm.
package grid

import "bcm/fsm"

// The types.
type (
	Addresses = fsm.Addresses
	NewNode   = fsm.NewNode
	Probe     = fsm.AddressProbe
)

// Their values.
const (
	RoleManager       = fsm.RoleManager
	RoleBackupManager = fsm.RoleBackupManager
	RoleStorage       = fsm.RoleStorage
	RoleSesam         = fsm.RoleSesam
	RoleClient        = fsm.RoleClient
)
