package backupapi

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/placement"
)

// minWatched is the time below which a backup consists mostly of its start and end.
const minWatched = time.Second

// Bottleneck says what has decided the time of a backup.
type Bottleneck struct {
	// source, cpu, limit or storage
	Cause string `json:"cause"`

	// The cause in words
	Text string `json:"text"`

	// Advice for a faster backup, as sentences
	Advice string `json:"advice"`

	// Share of the time for which each cause has held up the backup
	Percent map[string]int `json:"percent"`
}

// bottleneckOf returns nil if a backup is too short to tell, has not ended, has failed, or is from an older agent.
func bottleneckOf(v *fsm.View, b *fsm.Backup) *Bottleneck {
	t := b.Times
	total := t.Source + t.CPU + t.Limit + t.Storage
	if total < minWatched || b.Status == fsm.Failed {
		return nil
	}

	out := &Bottleneck{Percent: map[string]int{}}
	for _, one := range []struct {
		cause, text string
		time        time.Duration
	}{
		{"source", "the source", t.Source},
		{"cpu", "the reader's CPU", t.CPU},
		{"limit", "the task's bandwidth limit", t.Limit},
		{"storage", "the storage, or the network to it", t.Storage},
	} {
		percent := placement.Percent(float64(one.time) / float64(total))
		if out.Percent[one.cause] = percent; percent > out.Percent[out.Cause] {
			out.Cause, out.Text = one.cause, fmt.Sprintf("%s (%d %% of the time)", one.text, percent)
		}
	}

	out.Advice = adviseOn(v, b, out.Cause)
	return out
}

func adviseOn(v *fsm.View, b *fsm.Backup, cause string) string {
	task, ok := v.Tasks.Get(b.Task)
	if !ok {
		task = &fsm.Task{Source: fsm.ValueOf(b.Source)}
	}

	isDivisible := ok && whyNever(v, b.Client, &task.Source) == ""
	switch {
	case cause == "storage":
		return "Unless the storage was away meanwhile, add storages. They relieve a busy one, " +
			"and stripes let this client write to several at once."
	case cause == "limit":
		return "Raise the limit, or run the backup at a time without one."
	case cause == "cpu" && isDivisible:
		return "Add cores, or add backup managers and give the task more readers."
	case cause == "cpu":
		return "Add faster cores, or run the backup when the machine has less other work."
	case task.Source.Is(fsm.CommandSource):
		return "Make the task's commands faster. More nodes won't help."
	case task.MaxReads > 0:
		return fmt.Sprintf("The task allows only %s at once; raise that limit.", fsm.Plural(task.MaxReads, "read"))
	case isDivisible:
		return "For a file server, give the task more readers. Otherwise look at the disks, " +
			"and at the commands before and after the backup."
	}

	return "Look at the machine's disks, and at the task's commands. More nodes won't help."
}
