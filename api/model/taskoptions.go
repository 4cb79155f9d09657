package model

import "bcm/fsm"

// TaskOptions has the options of a task's backups.
type TaskOptions struct {
	Labels map[string]string `json:"labels"`

	// Priority in the queue, from -100 to 100; higher values start first
	Priority int8 `json:"priority"`

	// Maximum duration of an attempt, which then fails; empty means no limit
	MaxRuntime string `json:"max_runtime"`

	Retry     Retry       `json:"retry"`
	Bandwidth []Bandwidth `json:"bandwidth"`

	// Command and arguments to run on the backup manager before the backup; if it fails, the backup
	// fails
	Pre []string `json:"pre"`

	// Command and arguments to run after every backup, even a failed one; if it fails, the backup
	// gets a warning
	Post []string `json:"post"`

	// Timeout of each of the commands pre and post
	CommandTimeout string `json:"command_timeout"`

	// User that runs the commands; empty means the user of the agent
	CommandUser string `json:"command_user"`

	// Names of the secret environment variables of the commands; their values cannot be read
	Secrets []string `json:"secrets"`

	// Maximum age of the newest good backup. An older one raises an alert. Empty derives it from
	// the schedule
	MaxAge string `json:"max_age"`

	// Number of backup managers that read the source together, or auto
	Readers Readers `json:"readers"`

	// Most operations at once on the source, for all readers together; 0 means automatic
	MaxReads int `json:"max_reads"`

	// Script for bash with which restore drills test the whole restored backup
	DrillCheck string `json:"drill_check,omitempty"`

	// Name of the node that runs the restore drills; absent means any backup manager
	DrillNode string `json:"drill_node,omitempty"`

	// Time limit of drill_check; absent means 30m
	DrillTimeout string `json:"drill_timeout,omitempty"`
}

// Retry sets how often a failed backup is tried again.
type Retry struct {
	// Total number of attempts; 0 and 1 mean no retry
	Attempts int32 `json:"attempts"`

	// Pause before the second attempt; it doubles with each further one. 1m by default
	Pause string `json:"pause,omitempty" example:"5m"`
}

// Bandwidth limits how fast a backup may write to storage at some time of the day.
type Bandwidth struct {
	// Bytes per second
	Rate int64 `json:"rate"`

	// Start of the period, as a time of day; without from and to, the limit always applies
	From string `json:"from,omitempty" example:"08:00"`

	// End of the period, as a time of day; if earlier than from, it is on the next day
	To string `json:"to,omitempty" example:"18:00"`

	// IANA time zone of from and to; UTC by default
	Zone string `json:"zone,omitempty"`
}

// ShowTaskOptions returns the options of a task's backups.
func ShowTaskOptions(v *fsm.View, c *fsm.TaskOptions) TaskOptions {
	out := TaskOptions{
		Labels:         Labels(c.Labels),
		Priority:       c.Priority,
		MaxRuntime:     FormatDuration(c.MaxRuntime),
		Retry:          Retry{c.Retry.Attempts, FormatDuration(c.Retry.Pause)},
		Bandwidth:      []Bandwidth{},
		Pre:            List(c.Pre),
		Post:           List(c.Post),
		CommandTimeout: FormatDuration(c.HookLimit),
		CommandUser:    c.Commands.User,
		Secrets:        []string{},
		MaxAge:         FormatDuration(c.MaxAge),
		Readers:        ShowReaders(c.Readers),
		MaxReads:       c.MaxReads,
		DrillCheck:     c.Drill.Script,
		DrillTimeout:   FormatDuration(c.Drill.Timeout),
	}
	if c.Drill.Node != "" {
		out.DrillNode = NodeName(v, c.Drill.Node)
	}

	for _, s := range c.Commands.Secrets {
		out.Secrets = append(out.Secrets, s.Name)
	}

	for _, b := range c.Bandwidth {
		out.Bandwidth = append(out.Bandwidth, Bandwidth(b))
	}

	if c.HookLimit == 0 && len(c.Pre)+len(c.Post) > 0 {
		out.CommandTimeout = fsm.DefaultHookLimit.String()
	}

	return out
}
