// Package setup implements "bcm setup", which turns a machine into a grid, lets it join one, recovers a grid from its
// disk, or updates the program. "bcm agent --service" uses the same code.
//
// Each step first looks for its result, so that the same command continues after an interruption. All checks come
// before the first change, and nothing is overwritten that setup didn't make.
package setup
