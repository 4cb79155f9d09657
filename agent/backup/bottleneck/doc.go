// Package bottleneck finds out what decides the time of a backup. Its steps run at once, so their durations say
// little. A [Watch] instead looks regularly at which is the last step that holds up the others.
package bottleneck
