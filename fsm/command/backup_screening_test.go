package command_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

// tellNights makes one backup a night, whose id is the number of that night. A step is the number of encrypted files,
// a key of the other results, "accept:N" or "reject:N".
func tellNights(t *testing.T, story string) *fsmtest.Env {
	env, night := withSizedTask(t), 0
	results := map[string]*fsm.Screening{
		"-":       nil,
		"failed":  {Failure: "a directory is damaged"},
		"smaller": {Shrunken: []fsm.ShrunkenFolder{{Path: "/home/ann", Files: 50, Left: 25}}},
		"lost":    {Shrunken: []fsm.ShrunkenFolder{{Path: "/home/ann", Files: 50}}},
	}

	for step := range strings.FieldsSeq(story) {
		env.Now = env.Now.Add(fsm.Day)
		switch verb, id, _ := strings.Cut(step, ":"); verb {
		case "accept":
			env.MustApply("user:root", &command.AcceptBackup{ID: "n" + id})
		case "reject":
			env.MustApply("user:root", &command.RejectBackup{ID: "n" + id})
		default:
			result := results[step]
			if files, err := strconv.ParseInt(step, 10, 64); err == nil {
				result = fsmtest.Encrypted(files)
			}

			env.FinishScreened(fmt.Sprint("n", night), "sized", result)
			night++
		}
	}

	return env
}

func TestFindingsDecideSuspicionAndReference(t *testing.T) {
	for _, c := range []struct{ story, suspicious, reference string }{
		{"0 0 0", "", "n2"},
		{"0 0 19", "", "n1"},
		{"0 7 14 21 21", "n3 n4", "n0"},
		{"0 lost lost", "n1 n2", "n0"},
		{"0 50 0", "n1", "n2"}, // the files are back
		{"0 50 - failed", "n1 n2 n3", "n0"},
		{"0 failed", "", "n0"},
		{"0 50 50 accept:1", "", "n2"},
		{"0 30 50 accept:1", "n2", "n1"}, // an acceptance covers only what was seen
		{"0 lost 50 accept:1", "n2", "n1"},
		{"0 50 smaller", "n1 n2", "n0"}, // the encrypted files were deleted
		{"0 smaller smaller", "", "n0"},
		{"0 0 0 reject:1 0", "n1 n2 n3", "n0"},
		{"0 0 0 reject:1 accept:1 0", "", "n3"},
		{"0 0 reject:1 0 accept:2 0", "n1", "n3"}, // after the clean-up
		{"0" + strings.Repeat(" 1", 29), "", "n0"},
		{"0" + strings.Repeat(" 1", 33), "", "n30"},
	} {
		good := tellNights(t, c.story).View().GoodBackups("sized")

		var suspicious []string
		for _, b := range slices.Backward(good) {
			if b.Anomaly != "" {
				suspicious = append(suspicious, b.ID)
			}
		}

		got, reference := strings.Join(suspicious, " "), fsm.ReferenceAmong(good).ID
		if got != c.suspicious || reference != c.reference {
			t.Errorf("%s: got the suspicious backups %q and the reference %s, want %q and %s",
				c.story, got, reference, c.suspicious, c.reference)
		}
	}
}

func TestRetentionKeepsTheReference(t *testing.T) {
	for story, wantsFirst := range map[string]bool{
		"0 0 0 0":                       false,
		"0 5 10 15":                     true,
		"0 5 0 0":                       false,
		"0" + strings.Repeat(" 50", 60): true,
		"0 0 reject:1 0 0":              true,
		"0 50 50 accept:2 0 0":          false,
	} {
		env := tellNights(t, story)
		kept := keptBy(env, fsm.Retention{Last: 1}, env.View().GoodBackups("sized"))
		if slices.Contains(kept, "n0") != wantsFirst {
			t.Errorf("%s: got %v, want the first backup among them: %v", story, kept, wantsFirst)
		}
	}
}

func TestPreviousBackupIsComparedWhileFindingsAddUp(t *testing.T) {
	for story, want := range map[string]string{"0 0": "[{n1 snap-n1}]", "0 1": "[{n0 snap-n0} {n1 snap-n1}]"} {
		env := tellNights(t, story)
		env.StartTask("next", "sized")
		if got := fmt.Sprint(env.View().References(env.Backup("next"))); got != want {
			t.Errorf("%s: got %s, want %s", story, got, want)
		}
	}
}
