// Package grid defines the rows for the grid itself: nodes, their roles and their certificates.
package grid
