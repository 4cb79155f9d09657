package sesam

import (
	"cmp"
	"context"
	"slices"
	"time"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/sesamcheck"
	"bcm/fsm/table"
)

// resultFeatures test the guesses about results.
var resultFeatures = []feature{
	{"result-states", "the others count as failures", func(k *checker, _ context.Context) finding {
		return k.results.states.judge(needAll, "backups", "have a known state")
	}, nil},
	{"result-times", "the age of backups is wrong or unknown", func(k *checker, _ context.Context) finding {
		return k.results.times.judge(needMost, "good backups", "have a start and an end in the past")
	}, nil},
	{"result-sizes", "a backup that shrinks raises no alert", func(k *checker, _ context.Context) finding {
		return k.results.sizes.judge(needMost, "good backups", "have a level and a size")
	}, nil},
	{"task-states", "results are missing, or failures show late",
		(*checker).checkTaskStates, []string{fsm.CanTasks, fsm.CanResults}},
	{"task-filter", "bcm server run fails, or reads all results again and again", (*checker).checkTaskFilter, nil},
	{"date-filter", "none for bcm, which reads all results", (*checker).checkDateFilter, []string{fsm.CanResults}},
	{"result-history", "the list is capped: tasks may look overdue, and reports miss runs",
		(*checker).checkHistory, []string{fsm.CanResults}},
}

// resultSample is what a check keeps of the backups in the list of results.
type resultSample struct {
	bySaveset            map[string]resultKeys
	first                resultKeys
	zone                 *time.Location
	oldest               table.Time
	readAt               time.Time // by the server's clock
	states, times, sizes tally
	unlisted             bool // a search has found a backup that the list lacks
}

// resultKeys has the values by which results are searched.
type resultKeys struct{ task, day string }

func (k *checker) sampleResult(o rest.Object) {
	if savesetOf(o) == "" || !isBackup(o) {
		return
	}

	s := &k.results
	if s.bySaveset == nil {
		zone, _ := calendar.ZoneNamed(k.state.zone) // the feature time-zone reports that
		s.zone, s.readAt = cmp.Or(zone, time.UTC), time.Now().Add(k.login.ClockOffset)
		s.bySaveset, s.first = make(map[string]resultKeys), s.keysOf(o)
	}

	s.bySaveset[savesetOf(o)] = s.keysOf(o)
	s.states.count(reportedState(o) != "" && stateOf(reportedState(o)) != unknownState)

	start, stop := timeOf(o, "startTime"), timeOf(o, "stopTime")
	if start != 0 {
		s.oldest = min(cmp.Or(s.oldest, start), start)
	}

	if isGood(statusOf(o)) {
		hasLevel := slices.Contains([]string{"F", "D", "I", "C"}, o.Level())
		s.times.count(start != 0 && stop >= start && stop.Time().Sub(s.readAt) < maxClockOffset)
		s.sizes.count(hasLevel && bytesOf(o.Text("dataSize"), 1) >= 0)
	}
}

func (s *resultSample) keysOf(o rest.Object) resultKeys {
	keys := resultKeys{o.Name("task"), o.Text("sesamDate")}
	if day := timeOf(o, "sesamDate"); day != 0 {
		keys.day = day.Time().In(s.zone).Format(time.DateOnly)
	}

	return keys
}

func (k *checker) checkTaskStates(context.Context) finding {
	var tasks tally
	for _, task := range k.state.objects[fsm.ServerTask] {
		var last run
		for _, r := range k.state.runs[task.Name] {
			if r.at >= last.at {
				last = r
			}
		}

		state := fsm.Status(task.State)
		changing := []fsm.Status{fsm.Running, fsm.Queued, fsm.Deleted}
		isSettled := !slices.Contains(changing, state) && !slices.Contains(changing, last.status)
		if isSettled && cmp.Or(state, last.status) != "" {
			tasks.count(state == last.status)
		}
	}

	return tasks.judge(needMost, "tasks with runs", "have the state of their newest result")
}

func (k *checker) checkTaskFilter(ctx context.Context) finding {
	filter := rest.Object{"task": k.results.first.task}
	return k.checkFilter(ctx, filter, func(r resultKeys) string { return r.task })
}

func (k *checker) checkDateFilter(ctx context.Context) finding {
	_, err := time.Parse(time.DateOnly, k.results.first.day)
	if err != nil || k.statusOf("time-zone") != sesamcheck.Works {
		return notTried("the days of results are unknown")
	}

	filter := rest.Object{"sesamDate": []string{k.results.first.day}}
	return k.checkFilter(ctx, filter, func(r resultKeys) string { return r.day })
}

// checkFilter searches the results with the key of the first one. Servers ignore an unknown filter without an error.
func (k *checker) checkFilter(ctx context.Context, filter rest.Object, keyOf func(resultKeys) string) finding {
	s, key := &k.results, keyOf(k.results.first)
	if key == "" {
		return notTried("no result has a value to search for")
	}

	found, ignored := make(map[string]bool), false
	err := k.ForEach(ctx, rest.PathV2+"backups/find", filter, func(o rest.Object) {
		if savesetOf(o) == "" || !isBackup(o) {
			return
		}

		_, listed := s.bySaveset[savesetOf(o)]
		start := timeOf(o, "startTime")
		if !listed && start != 0 && s.readAt.Sub(start.Time()) > time.Minute {
			s.unlisted = true
		}

		found[savesetOf(o)], ignored = true, ignored || keyOf(s.keysOf(o)) != key
	})

	var wanted tally
	for saveset, keys := range s.bySaveset {
		if keyOf(keys) == key {
			wanted.count(found[saveset])
		}
	}

	switch {
	case ignored:
		return fails("the server ignores the filter")
	case err != nil:
		return failure(err)
	case wanted.good == len(s.bySaveset):
		return notTried("all results match the filter")
	}

	return wanted.judge(needAll, "matching results", "were found, and no others")
}

func (k *checker) checkHistory(context.Context) finding {
	since := k.results.oldest.Time().Format(time.DateOnly)

	switch {
	case k.results.oldest == 0:
		return notTried("no backups were seen")
	case k.results.unlisted:
		return fails("the list begins on %s, and a search finds results that it lacks", since)
	case k.statusOf("task-filter") != sesamcheck.Works:
		return notTried("the list begins on %s; compare that with the server's oldest backup", since)
	}

	return works("the list begins on %s, and a search finds no further results", since)
}
