package spec

import "bcm/fsm"

// Task describes a task.
func Task(t *fsm.Tables, task *fsm.Task) Fields {
	s, r := &task.Source, task.Retention
	var readers any = "auto"
	if task.Readers != fsm.AutoReaders {
		readers = task.Readers.Limit()
	}

	return Fields{
		{"name", task.Name},
		{"client", nameOf(t, t.Clients, task.Client)},
		{"labels", task.Labels},
		{"source", Fields{
			{"paths", s.Paths}, {"as", s.As}, {"exclude", s.Exclude},
			{"one_file_system", s.OneFileSystem}, {"exclude_snapshots", s.ExcludeSnapshots},
			{"command", s.Command}, {"shell", s.Shell}, {"name", s.Name},
			{"postgres", s.Postgres}, {"slot", s.Slot}, {"disk", s.Disk}, {"vm", s.VM}, {"track_changes",
				s.TrackChanges},
		}},
		{"schedule", nameOf(t, t.Schedules, task.Schedule)},
		{"enabled", task.Enabled},
		{"retention", Whole{Fields{
			{"last", r.Last}, {"hourly", r.Hourly}, {"daily", r.Daily},
			{"weekly", r.Weekly}, {"monthly", r.Monthly}, {"yearly", r.Yearly}, {"log_hours", r.LogHours},
		}, r.String()}},
		{"level", task.Level},
		{"nodes", namesOf(t, t.Nodes, task.Nodes)},
		{"priority", task.Priority},
		{"max_runtime", task.MaxRuntime},
		{"max_age", task.MaxAge},
		{"retry", Fields{{"attempts", task.Retry.Attempts}, {"pause", task.Retry.Pause}}},
		{"bandwidth", task.Bandwidth},
		{"readers", readers},
		{"max_reads", task.MaxReads},
		{"pre", task.Pre},
		{"post", task.Post},
		{"command_timeout", task.HookLimit},
		{"command_user", task.Commands.User},
		{"drill_check", task.Drill.Script},
		{"drill_node", nameOf(t, t.Nodes, task.Drill.Node)},
		{"drill_timeout", task.Drill.Timeout},
		{"secrets", each(task.Commands.Secrets, func(s fsm.Secret) string { return s.Name })},
		{"values of secrets", Secret(Text(each(task.Commands.Secrets, func(s fsm.Secret) string { return s.ID })))},
	}
}

// Client describes a client.
func Client(t *fsm.Tables, c *fsm.Client) Fields {
	p := &c.Placement
	return Fields{
		{"name", c.Name},
		{"address", c.Address},
		{"labels", c.Labels},
		{"folders", c.Folders},
		{"own_agent", c.Node != ""},
		{"retired", c.Retired},
		{"repository", nameOf(t, t.Repositories, c.Repository)},
		{"copies", c.WantedCopies()},
		{"stripes", max(c.Stripes, 1)},
		{"parallel", c.Parallel},
		{"placement", Fields{
			{"spread", p.Spread},
			{"managers", Fields{{"sites", p.Managers.Sites}, {"labels", p.Managers.Labels}}},
			{"storages", Fields{{"sites", p.Storages.Sites}, {"labels", p.Storages.Labels}}},
		}},
	}
}

// Schedule describes a schedule.
func Schedule(_ *fsm.Tables, s *fsm.Schedule) Fields {
	return Fields{
		{"name", s.Name}, {"cron", s.Cron}, {"calendar", s.Calendar}, {"zone", s.Zone},
		{"window", s.Window}, {"jitter", s.Jitter}, {"missed", s.Missed},
		{"enabled", s.Enabled}, {"paused", s.Paused}, {"paused_until", s.PausedUntil},
	}
}

// Repository describes a repository.
func Repository(_ *fsm.Tables, r *fsm.Repository) Fields {
	return Fields{{"name", r.Name}, {"quota", Bytes(r.Quota)}, {"auto_extend", !r.NoAutoExtend}}
}

// Backup describes the protection of a backup.
func Backup(_ *fsm.Tables, b *fsm.Backup) Fields {
	hold := fsm.ValueOf(b.Hold)
	return Fields{{"pinned", b.Pinned}, {"hold", Fields{{"until", hold.Until}, {"reason", hold.Reason}}}}
}

// Assignment describes which SEP sesam server has a client.
func Assignment(t *fsm.Tables, client string) Fields {
	a, _ := t.Assignments.Get(client)
	return Fields{{"server", nameOf(t, t.Nodes, fsm.ValueOf(a).Server)}}
}
