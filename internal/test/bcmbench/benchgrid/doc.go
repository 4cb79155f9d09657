// Package benchgrid starts grids for the benchmarks: with real members, with many simulated nodes,
// or with a large state. Each grid is a separate `bcm dev` with its own data directory.
package benchgrid
