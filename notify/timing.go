package notify

import "time"

// Timing has the pauses of a [Notifier].
type Timing struct {
	// Delay is how long an alert must exist before anybody is told, and how long it must be
	// gone before its problem counts as solved.
	Delay time.Duration
	// Interval is the shortest time between two notifications about new alerts to one receiver.
	Interval time.Duration
	// CheckEvery is the time between two checks of the alerts; it must be positive. A new leader
	// waits as long before its first one, so that the last leader can record what it has delivered.
	CheckEvery time.Duration
	// RetryWithin is the longest time between two attempts to deliver a notification. It limits the
	// growing pause that the state plans.
	RetryWithin time.Duration
}

// DefaultTiming returns pauses that keep brief problems and floods of messages from people.
func DefaultTiming() Timing {
	return Timing{
		Delay:       30 * time.Second,
		Interval:    5 * time.Minute,
		CheckEvery:  10 * time.Second,
		RetryWithin: time.Hour,
	}
}
