// Package e2e has the end-to-end tests. They build bcm, and run it as its users do: whole grids
// with "bcm dev", single nodes, and the commands of the manual.
package e2e
