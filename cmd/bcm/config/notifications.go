package config

import (
	"errors"
	"fmt"
	"time"
)

// Notifications configures the timing of notifications. The leader's values apply.
type Notifications struct {
	Delay         time.Duration `yaml:"delay"`        // how long an alert must exist, or be gone, before a message
	Interval      time.Duration `yaml:"interval"`     // between two messages about new alerts to one receiver
	CheckEvery    time.Duration `yaml:"check_every"`  // between two checks of the alerts
	MaxRetryPause time.Duration `yaml:"retry_within"` // longest pause after a failed delivery
}

// Limits of the pauses. Shorter ones keep the leader busy, longer ones hide problems.
const (
	minCheckEvery        = 100 * time.Millisecond
	maxCheckEvery        = time.Minute
	maxNotificationPause = 24 * time.Hour
)

func (n Notifications) validate() error {
	return errors.Join(
		checkRange("notifications.delay", n.Delay, 0, maxNotificationPause),
		checkRange("notifications.interval", n.Interval, 0, maxNotificationPause),
		checkRange("notifications.check_every", n.CheckEvery, minCheckEvery, maxCheckEvery),
		checkRange("notifications.retry_within", n.MaxRetryPause, time.Second, time.Hour),
	)
}

func checkRange(key string, value, shortest, longest time.Duration) error {
	if value < shortest || value > longest {
		return fmt.Errorf("%s: %v must be between %v and %v", key, value, shortest, longest)
	}

	return nil
}
