// Package cert holds the certificate of the simulated server. It takes the first one that it finds
// in a list of locations, or creates a self-signed one.
package cert
