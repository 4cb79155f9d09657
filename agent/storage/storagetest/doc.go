// Package storagetest runs a real storage on the loopback interface for tests, on a disk or in a
// bucket, with a CA of its own and functions to control the storage. [TestBackend] tests the contract
// of both.
package storagetest
