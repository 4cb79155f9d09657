package backup

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// maxUnknownBytes keeps the report of a verification well below the limit of a command.
const maxUnknownBytes = 512 << 10

// adoptable returns the unknown snapshots that the cluster has made before its last recovery. If they are too many,
// it returns the newest ones.
func adoptable(report VerifyReport, epoch uint64) (all []fsm.UnknownSnapshot) {
	newestFirst := slices.SortedFunc(slices.Values(report.Unknown), func(a, b Snapshot) int {
		return b.Started.Compare(a.Started)
	})

	size := 0
	for _, s := range newestFirst {
		if s.Run == "" || s.Fence.Epoch >= epoch {
			continue // another program has made it, or its backup has just ended
		}

		described := describeUnknown(&s)
		size += len(table.MustEncode(&described))
		if size > maxUnknownBytes || len(all) == fsm.MaxUnknownSnapshots {
			break
		}

		all = append(all, described)
	}

	return all
}

func describeUnknown(s *Snapshot) fsm.UnknownSnapshot {
	u := fsm.UnknownSnapshot{
		ID:         string(s.ID),
		Run:        s.Run,
		Fence:      s.Fence,
		Client:     s.Client,
		Task:       s.Task,
		Paths:      s.Paths,
		Links:      s.Followed,
		StartedAt:  table.At(s.Started),
		FinishedAt: table.At(s.Ended),
		Cursor:     s.Cursor,
		MachineID:  s.MachineID,
		Stats: fsm.Stats{
			Files:    s.Files,
			Bytes:    s.Bytes,
			NewFiles: s.NewFiles,
			Warnings: s.WarningCount,
		},
	}
	if s.Taken != nil {
		u.TakenAt = table.At(*s.Taken)
	}

	return u
}
