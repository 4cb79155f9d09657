// Package divisionapi shows how backups, restores and verifications are divided among readers, and
// estimates what a further reader would bring.
package divisionapi
