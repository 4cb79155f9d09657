// Package pki only keeps an import path that programs which use api/client know.
//
// Deprecated: import bcm/pki.
package pki
