package config

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"bcm/internal/duration"
)

// readEnvironment applies the variables that replace the defaults of settings, and
// calls onKey with the key of each. They also reach managers without a file, as in "bcm dev".
func (c *Config) readEnvironment(onKey func(key string)) error {
	if c.Founders = SplitList(os.Getenv("BCM_FOUNDERS")); c.Founders != nil {
		onKey("founders")
	}
	if c.JoinFile = strings.TrimSpace(os.Getenv("BCM_JOIN_FILE")); c.JoinFile != "" {
		onKey("join_file")
	}
	if os.Getenv("BCM_JOIN") != "" {
		onKey("join") // see completeJoin
	}

	fields := map[string]*time.Duration{
		"failover_after":             &c.FailoverAfter,
		"node_timeout":               &c.NodeTimeout,
		"notifications.check_every":  &c.Notifications.CheckEvery,
		"notifications.delay":        &c.Notifications.Delay,
		"notifications.interval":     &c.Notifications.Interval,
		"notifications.retry_within": &c.Notifications.MaxRetryPause,
		"raft.election":              &c.Raft.Election,
		"raft.heartbeat":             &c.Raft.Heartbeat,
		"raft.leader_lease":          &c.Raft.LeaderLease,
		"raft.stable_for":            &c.Raft.StableFor,
		"retry_within":               &c.MaxRetryPause,
	}

	for _, key := range slices.Sorted(maps.Keys(fields)) {
		variable := "BCM_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
		text := strings.TrimSpace(os.Getenv(variable))
		if text == "" {
			continue
		}

		value, err := duration.Parse(text)
		if err != nil {
			return fmt.Errorf("%s: %q is not a duration, such as 30s or 5m", variable, text)
		}

		*fields[key] = value
		onKey(key)
	}

	return nil
}
