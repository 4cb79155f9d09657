package taskapi

import (
	"time"

	"bcm/api/backupapi"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// TaskOptionsInput sets or changes the options of a task's backups.
type TaskOptionsInput struct {
	Labels *map[string]string `json:"labels,omitempty"`

	// Priority in the queue, from -100 to 100; higher values start first
	Priority *int8 `json:"priority,omitempty"`

	// Maximum duration of an attempt, which then fails; empty means no limit
	MaxRuntime *string `json:"max_runtime,omitempty" example:"6h"`

	Retry *model.Retry `json:"retry,omitempty"`

	// Bandwidth limits; if several apply at the same time, the lowest one counts
	Bandwidth *[]model.Bandwidth `json:"bandwidth,omitempty"`

	// Command and arguments to run on the backup manager before the backup; if it fails, the backup
	// fails
	Pre *[]string `json:"pre,omitempty"`

	// Command and arguments to run after every backup, even a failed one; if it fails, the backup
	// gets a warning
	Post *[]string `json:"post,omitempty"`

	// Timeout of each of the commands pre and post; 10m by default
	CommandTimeout *string `json:"command_timeout,omitempty"`

	// Maximum age of the newest good backup, which raises an alert when it is older; empty derives
	// it from the schedule
	MaxAge *string `json:"max_age,omitempty" example:"26h"`

	// Number of backup managers that read the source together; 1 by default. Each must have the source
	// mounted at the same path. auto divides only a large source, among at most 4 readers
	Readers *model.Readers `json:"readers,omitempty"`

	// Most operations at once on the source, for all readers together; 0 (default) means automatic
	MaxReads *int `json:"max_reads,omitempty"`

	// Script for bash with which restore drills test the whole restored backup, in a sandbox; empty for none
	DrillCheck *string `json:"drill_check,omitempty" example:"test -s index.html"`

	// Id or name of the node that runs the restore drills; empty means any backup manager
	DrillNode *string `json:"drill_node,omitempty"`

	// Time limit of drill_check; 30m by default
	DrillTimeout *string `json:"drill_timeout,omitempty" example:"2h"`

	backupapi.CommandInput
}

// optionsChange returns the change of a task's options.
func (in *TaskOptionsInput) optionsChange(c *rest.Call) (out fsm.TaskOptionsChange, err error) {
	out.User = in.CommandUser
	if out.Secrets, err = backupapi.SealSecrets(c, in.Secrets); err != nil {
		return out, err
	}

	out.Labels = in.Labels
	out.Priority = in.Priority
	out.Pre = in.Pre
	out.Post = in.Post
	out.MaxReads = in.MaxReads
	out.DrillCheck, out.DrillNode = in.DrillCheck, in.DrillNode
	if out.DrillTimeout, err = optionalDuration("drill_timeout", in.DrillTimeout); err != nil {
		return out, err
	}
	if out.MaxRuntime, err = optionalDuration("max_runtime", in.MaxRuntime); err != nil {
		return out, err
	}
	if out.HookLimit, err = optionalDuration("command_timeout", in.CommandTimeout); err != nil {
		return out, err
	}
	if out.MaxAge, err = optionalDuration("max_age", in.MaxAge); err != nil {
		return out, err
	}

	if in.Readers != nil {
		out.Readers = new(fsm.Readers)
		if *out.Readers, err = in.Readers.Parse(); err != nil {
			return out, err
		}
	}

	if in.Retry != nil {
		var pause time.Duration
		if pause, err = rest.ParseDuration("retry.pause", in.Retry.Pause, 0); err != nil {
			return out, err
		}
		out.Retry = &fsm.Retry{Attempts: in.Retry.Attempts, Pause: pause}
	}

	if in.Bandwidth != nil {
		limits := []fsm.Bandwidth{}
		for _, b := range *in.Bandwidth {
			if err := model.CheckZone(b.Zone); err != nil {
				return out, rest.Invalid("bandwidth", "%v", err)
			}
			limits = append(limits, fsm.Bandwidth(b))
		}

		out.Bandwidth = &limits
	}

	return out, nil
}

// options returns the options of a new task.
func (in *TaskOptionsInput) options(c *rest.Call) (out fsm.TaskOptions, err error) {
	change, err := in.optionsChange(c)
	if err == nil {
		change.Apply(&out)
	}
	return out, err
}
