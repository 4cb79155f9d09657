// Package standard has the schedules and the retention that a task gets if nobody chooses others.
package standard
