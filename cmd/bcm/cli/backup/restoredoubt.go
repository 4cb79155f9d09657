package backup

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
	"bcm/internal/textfile"
)

// checkChoice returns an error if the user may mean another backup than the one that the search has found.
func (s *restoreSearch) checkChoice(name string, b client.Backup) error {
	if s.isByID || b.Task == "" || s.until != "" {
		return nil
	}
	if err := s.checkNoneUnlisted(name, b); err != nil {
		return err
	}
	if isSound(b) {
		return nil
	}

	all, err := s.list(client.ListBackupsParams{Task: &[]string{b.Task}}, command.MaxPageSize)
	if fsm.CodeOf(err) == fsm.Denied { // the user may only restore
		return nil
	}

	sound := slices.IndexFunc(all, isSound)
	if sound < 0 {
		return err
	}

	return usage.Errorf("the newest backup is suspicious: %s. In place of %s, give one of these:\n"+
		"  %s, the last one without that doubt\n  %s; if it is right, bcm backup accept ends this question",
		format.Line(format.Value(b.Anomaly)), name, s.describe(all[sound]), s.describe(b))
}

func isSound(b client.Backup) bool { return !slices.Contains(format.Value(b.Flags), "suspicious") }

// checkNoneUnlisted returns an error if the repository has a newer backup that a recovered grid doesn't list yet.
func (s *restoreSearch) checkNoneUnlisted(name string, b client.Backup) error {
	if !format.Value(b.NewerUnknown) {
		return nil
	}

	stored, _, err := command.Decode[client.ListSnapshot](s.api.ListSnapshots(s.cmd.Context(), b.Repository, nil))
	isNewer := func(other client.Snapshot) bool {
		isInTime := s.before.IsZero() || other.StartedAt.Before(s.before)
		return other.Task == b.Task && other.StartedAt.After(*cmp.Or(b.FinishedAt, &b.CreatedAt)) && isInTime
	}
	if err == nil && !slices.ContainsFunc(stored.Items, isNewer) {
		return nil
	}

	return usage.Errorf("the grid was recovered, and may not list the newest backup of %s yet. Try again when its "+
		"verification has ended (bcm job list), or see: bcm storage repository snapshots %s\n"+
		"For the newest listed one, give this in place of %[1]s:\n  %[3]s",
		name, textfile.ShellWord(b.Repository), s.describe(b))
}

func (s *restoreSearch) describe(b client.Backup) string {
	return fmt.Sprintf("%s   of %s, %s", b.Id, s.dateOf(b), format.Plural(b.Stats.Files, "file"))
}
