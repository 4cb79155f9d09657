// Package backupapi has the routes for backups and their files, restores, verifications, other
// jobs, and repositories.
package backupapi
