// Package check tries a bucket and says what it can do and what is missing. It asks the server and
// doesn't guess from the provider's name, because providers differ by region and over time.
//
// The check stores a few small objects in the folder check/ and deletes them again. A locked one
// stays until a later check.
package check
