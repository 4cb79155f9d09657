package notify

import "time"

// Timing contains the delays and intervals of a [Notifier].
type Timing struct {
	// Delay is how long an alert must exist before anybody is told, and how long it must be
	// gone before its problem counts as solved.
	Delay time.Duration
	// Interval is the shortest time between two notifications about new alerts to one receiver.
	// Outages of nodes and mass failures are sent sooner.
	Interval time.Duration
	// CheckEvery is the time between two checks of the alerts; it must be positive. A new leader
	// waits as long before its first one, so that the last leader can record what it has delivered.
	CheckEvery time.Duration
	// MaxRetryPause is the longest time between two attempts to deliver a notification. It caps the
	// backoff that is stored with the notification.
	MaxRetryPause time.Duration
}

// DefaultTiming returns pauses that suppress brief problems and prevent floods of messages.
func DefaultTiming() Timing {
	return Timing{
		Delay:         30 * time.Second,
		Interval:      5 * time.Minute,
		CheckEvery:    10 * time.Second,
		MaxRetryPause: time.Hour,
	}
}

// rebootTime is how long a node may be away before anybody is told. The leader gives a node that
// was shut down the same time.
const rebootTime = 150 * time.Second

// allowsReboots reports whether outages wait for a reboot. They don't if the operator has asked for
// quicker messages than usual.
func (t Timing) allowsReboots() bool { return t.Delay >= DefaultTiming().Delay }

// outageDelay returns how long a node must be away before anybody is told.
func (t Timing) outageDelay() time.Duration {
	if !t.allowsReboots() {
		return t.Delay
	}

	return max(t.Delay, rebootTime)
}

// healTime is how long an alert may take to end by itself after a start, or after the end of its cause.
const healTime = 5 * time.Minute

// healTime returns 0 if the operator has asked for quicker messages than usual.
func (t Timing) healTime() time.Duration {
	if !t.allowsReboots() {
		return 0
	}

	return healTime
}
