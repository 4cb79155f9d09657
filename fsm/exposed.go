package fsm

import (
	"bcm/fsm/catalog"
	"bcm/fsm/grid"
	"bcm/fsm/options"
)

// Types of other packages that the Go package api/client exposes under these names.
type (
	// NewNode describes a node that joins.
	NewNode = grid.NewNode
	// Addresses says where a node can be reached.
	Addresses = grid.Addresses
	// Launch is a task that a SEP sesam server should start.
	Launch = catalog.Launch
	// Trim says which blobs a copy may remove.
	Trim = options.Trim
)

// The values of [Trim].
const (
	TrimNone    = options.TrimNone
	TrimBounded = options.TrimBounded
	TrimAll     = options.TrimAll
)

// The roles of a [NewNode].
const (
	RoleManager       = grid.RoleManager
	RoleBackupManager = grid.RoleBackupManager
	RoleStorage       = grid.RoleStorage
	RoleClient        = grid.RoleClient
	RoleSesam         = grid.RoleSesam
)
