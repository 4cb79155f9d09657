package model

import "bcm/fsm"

// Conduct has the options of a task's backups.
type Conduct struct {
	Labels         map[string]string `json:"labels"`
	Priority       int8              `json:"priority" doc:"Priority in the queue, from -100 to 100; higher values start first"`
	MaxRuntime     string            `json:"max_runtime" doc:"Maximum duration of an attempt, which then fails; empty means no limit"`
	Retry          Retry             `json:"retry"`
	Bandwidth      []Bandwidth       `json:"bandwidth"`
	Pre            []string          `json:"pre" doc:"Command and arguments to run on the backup manager before the backup; if it fails, the backup fails"`
	Post           []string          `json:"post" doc:"Command and arguments to run after every backup, even a failed one; if it fails, the backup gets a warning"`
	CommandTimeout string            `json:"command_timeout" doc:"Timeout of each of the commands pre and post"`
	CommandUser    string            `json:"command_user" doc:"User that runs the commands; empty means the user of the agent"`
	Secrets        []string          `json:"secrets" doc:"Names of the secret environment variables of the commands; their values cannot be read"`
	MaxAge         string            `json:"max_age" doc:"Maximum age of the newest good backup. An older one raises an alert. Empty derives it from the schedule"`
}

// Retry sets how often a failed backup is tried again.
type Retry struct {
	Attempts int32  `json:"attempts" doc:"Total number of attempts; 0 and 1 mean no retry"`
	Pause    string `json:"pause,omitempty" doc:"Pause before the second attempt; it doubles with each further one. 1m by default" example:"5m"`
}

// Bandwidth limits how fast a backup may write to storage at some time of the day.
type Bandwidth struct {
	Rate int64  `json:"rate" doc:"Bytes per second"`
	From string `json:"from,omitempty" doc:"Start of the period, as a time of day; without from and to, the limit always applies" example:"08:00"`
	To   string `json:"to,omitempty" doc:"End of the period, as a time of day; if earlier than from, it is on the next day" example:"18:00"`
	Zone string `json:"zone,omitempty" doc:"IANA time zone of from and to; UTC by default"`
}

// ShowConduct returns the options of a task's backups.
func ShowConduct(c *fsm.TaskOptions) Conduct {
	out := Conduct{
		Labels:         Labels(c.Labels),
		Priority:       c.Priority,
		MaxRuntime:     Span(c.MaxRuntime),
		Retry:          Retry{c.Retry.Attempts, Span(c.Retry.Pause)},
		Bandwidth:      []Bandwidth{},
		Pre:            List(c.Pre),
		Post:           List(c.Post),
		CommandTimeout: Span(c.HookLimit),
		CommandUser:    c.Commands.User,
		Secrets:        []string{},
		MaxAge:         Span(c.MaxAge),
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
