package health_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestFailedScrubRaisesAnAlertUntilAGoodOne(t *testing.T) {
	env := resttest.Populated(t)
	good := fsm.Outcome{Status: fsm.Succeeded, Copy: &fsm.CopyReport{}}
	bad := fsm.Outcome{Status: fsm.Failed, Error: "the bucket is unavailable"}
	resttest.TwoStorages(t, env, good)

	const alert = "The last scrub failed: the bucket is unavailable"
	for i, step := range []struct {
		kind    fsm.JobKind
		storage string
		out     fsm.Outcome
		want    string
	}{
		{fsm.ScrubJob, "s9", good, ""},
		{fsm.ScrubJob, "s9", bad, alert},
		{fsm.CopyJob, "s9", good, alert},
		{fsm.ScrubJob, "n2", good, alert},
		{fsm.ScrubJob, "s9", bad, "bcm storage repository scrub"},
		{fsm.ScrubJob, "s9", bad, alert},
		{fsm.ScrubJob, "s9", bad, "The last 3 jobs for it failed"},
		{fsm.ScrubJob, "s9", good, ""},
	} {
		job := &command.CreateJob{
			ID:         fmt.Sprint("step", i),
			Kind:       step.kind,
			Repository: "r1",
			Node:       step.storage,
		}
		if step.kind == fsm.CopyJob {
			job.Storage = "n2"
		}

		env.Tick(time.Second)
		env.Must(t, "plan:copy", job)
		env.Must(t, "plan:place", &command.AssignJob{ID: job.ID, From: fsm.Queued, Node: step.storage})
		env.Must(t, "node:"+step.storage, &command.FinishJob{ID: job.ID, Attempt: 1, Outcome: step.out})

		got := env.Ask(t, "GET", "/v1/alerts", "").Body.String()
		if strings.Count(got, `"copy_failed"`) != min(1, len(step.want)) || !strings.Contains(got, step.want) {
			t.Errorf("step %d: got %s, want %q", i, got, step.want)
		}
	}
}
