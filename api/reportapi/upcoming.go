package reportapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// Upcoming is a task that its schedule starts soon.
type Upcoming struct {
	// Id of the task
	ID string `json:"id"`

	// Next start, including the task's part of the schedule's jitter
	At time.Time `json:"at"`

	// Time zone of the schedule
	Zone string `json:"zone,omitempty"`

	Task     string `json:"task"`
	Client   string `json:"client"`
	Schedule string `json:"schedule"`

	// Name of the SEP sesam server that runs the task; absent for the cluster's own
	Origin string `json:"origin,omitempty"`

	// Number of starts in the period
	Runs int `json:"runs"`

	// Median duration of the last good backups in seconds; null if there is none
	UsualSeconds *int64 `json:"usual_seconds"`
}

// usualBackups is how many backups say what is usual.
const usualBackups = 7

func listUpcoming(c *rest.Call) (out rest.List[Upcoming], _ error) {
	hours, err := numberParam(c, "hours", 24, 31*24)
	if err != nil {
		return out, err
	}

	selected, err := selectionOf(c)
	if err != nil {
		return out, err
	}

	v, now := c.View, c.Now()
	for s := range v.Schedules.All() {
		next := model.StartsOf(s, now, now.Add(time.Duration(hours)*time.Hour))
		for t := range v.Tasks.By("schedule", s.ID) {
			at, runs := next(t)
			if runs == 0 || !t.Enabled || !selected.has(t.Client, t.ID) {
				continue
			}

			out.Items = append(out.Items, Upcoming{
				ID:           t.ID,
				At:           at.UTC(),
				Zone:         s.Zone,
				Task:         t.Name,
				Client:       model.ClientName(v, t.Client),
				Schedule:     s.Name,
				Runs:         runs,
				UsualSeconds: usualSeconds(v, t),
			})
		}
	}

	out.Items = append(out.Items, upcomingOnServers(c, selected, now.Add(time.Duration(hours)*time.Hour))...)
	slices.SortFunc(out.Items, func(a, b Upcoming) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Task, b.Task), strings.Compare(a.Origin, b.Origin))
	})
	out.Items, out.Total = model.List(out.Items), len(out.Items)

	return out, nil
}

func usualSeconds(v *fsm.View, t *fsm.Task) *int64 {
	good := v.GoodBackups(t.ID)
	if len(good) == 0 {
		return nil
	}

	var durations []time.Duration
	for _, b := range good[:min(len(good), usualBackups)] {
		durations = append(durations, b.FinishedAt.Sub(cmp.Or(b.StartedAt, b.FinishedAt)))
	}

	slices.Sort(durations)
	return new(int64(durations[(len(durations)-1)/2].Round(time.Second) / time.Second))
}
