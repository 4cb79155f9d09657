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
		"missing": {Waves: []fsm.Wave{{Witness: "n1", Files: 4}}},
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

func TestFindingsDecideSuspicionAndBaseline(t *testing.T) {
	for _, c := range []struct{ story, suspicious, compared, reference string }{
		{"0 0 0", "", "n2", "n2"},
		{"0 0 19", "", "n1 n2", "n2"},
		{"0 7 14 21 21", "n3 n4", "n0 n2 n4", "n2"},
		{"0 lost lost", "n1 n2", "n0 n2", "n0"},
		{"0 smaller smaller", "", "n2", "n0"},
		{"0 50 0", "n1", "n2", "n2"}, // the files are back
		{"0 50 1", "n1 n2", "n0 n2", "n0"},
		{"0 50 missing", "n1", "n0 n2", "n2"},
		{"0 0 reject:1 50 accept:1 0", "n2", "n3", "n3"},
		{"0 50 12 12", "n1 n2 n3", "n0 n3", "n0"},
		{"0 50 -", "n1 n2", "n0 n2", "n0"},
		{"0 failed", "", "n1", "n0"},
		{"0 50 50 accept:1", "", "n2", "n2"},
		{"0 30 50 accept:1", "n2", "n0 n1 n2", "n1"}, // an acceptance covers only the files that were seen
		{"0 50 30 accept:1", "n2", "n0 n1 n2", "n1"},
		{"0 lost 50 accept:1", "n2", "n0 n1 n2", "n1"},
		{"0 0 0 reject:1 0", "n1 n2 n3", "n0 n3", "n0"},
		{"0 0 0 reject:1 accept:1 0", "", "n3", "n3"},
		{"0 0 reject:1 0 accept:2 0", "n1", "n3", "n3"}, // after the clean-up
		{"0" + strings.Repeat(" 1", 29), "", "n0 n29", "n29"},
		{"0" + strings.Repeat(" 1", 33), "", "n30 n33", "n33"},
	} {
		env := tellNights(t, c.story)

		var suspicious []string
		for _, b := range slices.Backward(env.View().GoodBackups("sized")) {
			if b.Anomaly != "" {
				suspicious = append(suspicious, b.ID)
			}
		}

		env.StartTask("next", "sized")
		base := env.View().BaselineOf(env.Backup("next"))
		got := []string{strings.Join(suspicious, " "), strings.Join(base.Good, " "), base.Reference}
		if want := []string{c.suspicious, c.compared, c.reference}; !slices.Equal(got, want) {
			t.Errorf("%s: got the suspicious, compared and reference backups %q, want %q", c.story, got, want)
		}
	}
}

func TestRetentionKeepsTheGoodBackup(t *testing.T) {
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

func TestBackupsOfAnAttackStayForAMonth(t *testing.T) {
	for nights, want := range map[int]bool{2: true, 29: true, 33: false} {
		env := tellNights(t, "0 50 50"+strings.Repeat(" 0", nights))
		kept := keptBy(env, fsm.Retention{Last: 1}, env.View().GoodBackups("sized"))
		if slices.Contains(kept, "n2") != want || slices.Contains(kept, "n1") != want {
			t.Errorf("after %d nights: got %v, want n1 and n2 among them: %v", nights, kept, want)
		}
	}
}
