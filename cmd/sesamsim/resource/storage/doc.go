// Package storage has the resources that keep backed-up data: data stores, drive groups, drives,
// media pools and media.
package storage
