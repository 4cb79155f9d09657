// Package remains finds out which snapshots the blobs that are left of a repository still hold.
//
// It shares no code with the product, whose faults must not become excuses. It needs no password, because
// the simulation's key files show their master key as their unique ID.
package remains
