// Package duration parses the durations of flags, configurations, grid files and the API.
package duration
