// Package credential recognises bcm's own credentials in the content of files.
//
// Backups contain every file, so a user who may restore one client could find a way into the whole grid there.
// Restores and downloads therefore check the content that they hand out, which also covers old backups. A credential
// counts by its form alone: one that this grid doesn't know may work in another.
package credential
