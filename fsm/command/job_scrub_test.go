package command_test

import (
	"fmt"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestGivingUpNeedsAVerificationAfterTheLastLoss(t *testing.T) {
	for steps, allowed := range map[string]bool{
		"lose scrub verify scrub":              true,
		"lose scrub verify lose scrub":         false,
		"lose scrub verify lose report":        false,
		"verify lose report":                   false,
		"verify lose report verify scrub":      true,
		"lose scrub verify scrub verify scrub": true,
	} {
		t.Run(steps, func(t *testing.T) {
			env := fsmtest.WithCopy(t)
			scrub := command.CreateJob{Kind: fsm.ScrubJob, Repository: "r4", Node: "s1"}

			var lost int64
			for i, step := range strings.Fields(steps) {
				scrub.ID = fmt.Sprint(step, i)
				switch step {
				case "lose":
					lost++
				case "scrub":
					runJob(env, scrub, fsm.Outcome{Status: fsm.Warning, Copy: &fsm.CopyReport{Blobs: 2, Lost: lost}})
				case "report":
					usage := fsm.UsageReport{Repository: "r4", Blobs: 2, Lost: lost}
					env.MustApply("node:s1", &command.ReportUsage{Reports: []fsm.UsageReport{usage}})
				case "verify":
					runJob(env, command.CreateJob{ID: scrub.ID, Kind: fsm.VerifyJob, Node: "b1"},
						fsm.Outcome{Status: fsm.Failed, Error: "damaged", DamagedSnapshots: []string{"snap-far"}})
				}
			}

			scrub.ID, scrub.GiveUp = "gone", true
			_, err := env.Try("user:op", &scrub)
			if allowed != (err == nil) || err != nil && !strings.Contains(err.Error(), "verify repository") {
				t.Errorf("got %v, want it to be allowed: %v", err, allowed)
			}
		})
	}
}
