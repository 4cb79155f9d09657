// Command soak runs the simulation of a grid for many seeds, and shortens the steps that lead to a finding.
// "make soak" builds and runs it; docs/contributing/testing.md says how to read its results.
package main
