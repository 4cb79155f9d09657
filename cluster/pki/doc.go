// Package pki keeps the import path under which programs know the types that api/client uses.
//
// Deprecated: import bcm/pki.
package pki
