package backupapi

import (
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// DrillInput starts a restore drill.
type DrillInput struct {
	// Id or name of the backup manager to restore on; default any
	Node string `json:"node,omitempty"`

	// Number of files to restore; default from the settings
	Files int `json:"files,omitempty"`
}

// DrillReport is the result of a restore drill, signed by the node that ran it.
type DrillReport struct {
	// Id of the backup
	Backup string `json:"backup"`

	Snapshot string `json:"snapshot"`

	// Name of the node that ran the drill
	Node string `json:"node"`

	// Time on the node's clock
	At time.Time `json:"at"`

	// Duration in seconds
	Seconds float64 `json:"seconds"`

	// Number of restored files that match the repository
	Files int64 `json:"files"`

	Bytes int64 `json:"bytes"`

	// Number of restored files that differ from the repository
	Mismatches int64 `json:"mismatches"`

	// Signature of the report in canonical CBOR
	Signature []byte `json:"signature"`

	// Certificate of the node at that time, in DER
	Certificate []byte `json:"certificate"`

	// Whether the node signed the report with a certificate issued by this cluster
	SignatureValid bool `json:"signature_valid"`

	// Only if the task has a check
	Check *CheckReport `json:"check,omitempty"`
}

// CheckReport is the result of the script that has tested a restored backup.
type CheckReport struct {
	// passed, failed or could_not_run
	Result string `json:"result"`

	// SHA-256 of the script, in hex
	ScriptHash string `json:"script_hash"`

	// -1 if the script has not ended by itself
	ExitCode int `json:"exit_code"`

	// End of the script's output
	Output string `json:"output"`

	// Time that the restore of the whole backup took; 0 if it has not finished
	RestoreSeconds float64 `json:"restore_seconds"`
}

func showCheck(c *fsm.CheckReport) *CheckReport {
	if c == nil {
		return nil
	}
	return &CheckReport{string(c.Result), c.ScriptHash, c.ExitCode, c.Output, c.RestoreTook.Seconds()}
}

func showReport(v *fsm.View, r *fsm.Report) *DrillReport {
	if r == nil {
		return nil
	}

	return &DrillReport{
		Backup:         r.Backup,
		Snapshot:       r.Snapshot,
		Node:           model.NodeName(v, r.Node),
		At:             r.At.Time(),
		Seconds:        r.Took.Seconds(),
		Files:          r.Files,
		Bytes:          r.Bytes,
		Mismatches:     r.Mismatches,
		Signature:      r.Signature,
		Certificate:    r.Certificate,
		SignatureValid: health.HasValidSignature(v, r),
		Check:          showCheck(r.Check),
	}
}

// DrillNoun defines restore drills.
func DrillNoun() rest.Noun[fsm.Job, Job] {
	n := commonJobNoun(fsm.DrillJob)
	n.Name = "drills"
	n.OperationID = "listDrills"
	n.Summary = "List restore drills"

	n.Routes = []rest.Route{
		rest.Post("/v1/backups/{backup}/drill", fsm.BackupsRun, "drillBackup",
			"Start a restore drill", rest.StartJobOptionalJSON("/v1/drills/", drillBackup)),
		rest.Get("/v1/drills/{job}", fsm.BackupsRead, "getDrill", "Get a restore drill",
			rest.Handle(getJob(fsm.DrillJob))),
		rest.Post("/v1/drills/{job}/cancel", fsm.BackupsRun, "cancelDrill",
			"Cancel a restore drill", rest.Handle(cancelJob(fsm.DrillJob))),
	}

	return n
}

func drillBackup(c *rest.Call, in *DrillInput) (Job, error) {
	b, err := rest.FindVisible(c, c.View.Backups, "backup")
	if err == nil {
		err = checkNotSuspicious(c, b)
	}
	if err != nil {
		return Job{}, err
	}

	return applyJobCommand(c, &command.CreateJob{
		ID:     pki.NewID(),
		Kind:   fsm.DrillJob,
		Backup: b.ID,
		Node:   in.Node,
		Files:  in.Files,
	})
}
