// Package apierror defines the errors of the simulated API: their keys, the status of each key,
// and the five members of an error response.
//
// It imports nothing of this program, so that all other packages can return these errors.
package apierror
