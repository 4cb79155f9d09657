package fsm

import (
	"regexp"
	"strings"
	"time"

	"bcm/fsm/table"
)

const (
	// DefaultCheckTimeout is the time limit of a check whose task sets none.
	DefaultCheckTimeout = 30 * time.Minute

	maxCheckBytes = 8 << 10
)

// DrillCheck is a script with which the drills of a task test the whole restored backup.
type DrillCheck struct {
	Script  string        `cbor:"script,omitempty"` // for bash; "" for no check
	Node    string        `cbor:"node,omitempty"`   // id of the node for the drills; "" for any backup manager
	Timeout time.Duration `cbor:"timeout,omitempty"`

	// AvoidsManagers says that a user without cluster:write has chosen the script or its node; see node_manager.go.
	AvoidsManagers bool `cbor:"avoids_managers,omitempty" since:"17"`
}

var commandLine = regexp.MustCompile(`(?m)^\s*[^#\s]`)

func (c *DrillCheck) validate() error {
	first, _, _ := strings.Cut(c.Script, "\n")

	switch {
	case len(c.Script) > maxCheckBytes || strings.ContainsRune(c.Script, 0):
		return InvalidField("drill_check", "must be a text of at most 8 KiB; put a longer script into /usr/local/bin")
	case c.Script != "" && !commandLine.MatchString(c.Script):
		return InvalidField("drill_check", "has no command, so it would always pass")
	case strings.HasPrefix(first, "#!") && !strings.Contains(first, "sh"):
		return InvalidField("drill_check", "must be for bash; put other programs into /usr/local/bin, and call them")
	case !zeroOrBetween(c.Timeout, time.Second, 7*Day):
		return InvalidField("drill_timeout", "must lie between 1s and 168h, or be 0 for %s", DefaultCheckTimeout)
	}

	return nil
}

// CheckedBackup is what a check remembers of its backup. Its result still counts when that is deleted.
type CheckedBackup struct {
	Task      string     `cbor:"task"`
	StartedAt table.Time `cbor:"started_at"`
}

// CheckResult says how a check has ended.
type CheckResult string

// The results of checks. Their values are stored, and part of the API.
const (
	CheckPassed CheckResult = "passed"
	CheckFailed CheckResult = "failed"
	CheckNotRun CheckResult = "could_not_run" // says nothing about the backup
)

// CheckReport is the part of a [Report] about the check.
type CheckReport struct {
	Result      CheckResult   `cbor:"result"`
	ScriptHash  string        `cbor:"script_hash"` // SHA-256, in hex
	ExitCode    int           `cbor:"exit_code"`   // -1 if the script has not ended by itself
	Output      string        `cbor:"output,omitempty"`
	RestoreTook time.Duration `cbor:"restore_took,omitempty"` // 0 unless the whole backup was restored
}

// HasUnrunCheck reports whether a drill has failed only because its check could not run.
func (j *Job) HasUnrunCheck() bool { return j.Status == Failed && j.Cause == CauseCheckNotRun }
