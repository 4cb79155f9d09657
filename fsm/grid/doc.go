// Package grid has the nouns of the grid itself: nodes, their roles and their certificates.
package grid
