package fsm

// The results of a restore that has ended without an error, but has left files with another content as they were.
const (
	SkippedResult = "skipped" // it has restored no file
	PartialResult = "partial"
)

// Result returns what people should know about the outcome of a job. It is the status, unless that would call a
// restore a success that has not brought back all files.
func (j *Job) Result() string {
	switch {
	case j.Kind != RestoreJob || j.Restore.DryRun || j.Stats.Skipped == 0:
		return string(j.Status)
	case j.Status != Succeeded && j.Status != Warning:
		return string(j.Status)
	case j.Stats.Files == 0:
		return SkippedResult
	default:
		return PartialResult
	}
}
