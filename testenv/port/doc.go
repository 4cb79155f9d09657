// Package port reserves TCP ports for tests and benchmarks. It relies on how Linux treats
// SO_REUSEADDR.
//
// The package imports nothing of this module.
package port
