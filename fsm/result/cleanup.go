package result

import "bcm/fsm/table"

// Cleanup is the result of the command after a backup.
type Cleanup struct {
	Error string `cbor:"error,omitempty"` // "" for success
}

// CleanupFailure says that the command after a backup failed, so that a service may be stopped.
type CleanupFailure struct {
	Backup string     `cbor:"backup"` // id
	Node   string     `cbor:"node"`   // id
	At     table.Time `cbor:"at"`
	Error  string     `cbor:"error"`
}

// After returns the failure that remains after the command has run again; nil means none. If
// another node took over the same backup, its success says nothing about the first node.
func (f *CleanupFailure) After(backup, node, failure string, now table.Time) *CleanupFailure {
	switch {
	case failure != "":
		return &CleanupFailure{
			Backup: backup,
			Node:   node,
			At:     now,
			Error:  failure,
		}
	case f != nil && f.Backup == backup && f.Node != node:
		return f
	}

	return nil
}
