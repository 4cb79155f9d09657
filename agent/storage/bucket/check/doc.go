// Package check tests a bucket, and reports its capabilities and its problems. It asks the server and doesn't
// guess from the provider's name, because providers differ by region and over time.
//
// The check stores a few small test objects, the probes, in the folder check/ and deletes them again. A probe
// with an object lock stays until a later check.
package check
