package health_test

import (
	"fmt"
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/table"
)

// largeServer adds a server with 2,000 tasks of 500 clients, which were all backed up an hour ago.
func largeServer(b *testing.B, env *resttest.Env, name string) server {
	s, runs := env.WatchServer(b, name), summaries{}
	var clients, tasks, results []fsm.Observed
	for i := range 2000 {
		task := resttest.ServerTask(fmt.Sprint("task-", i), fmt.Sprint("client-", i/4), "NIGHT")
		tasks, runs[task.Name] = append(tasks, task), s.Good(time.Hour)
		if i%4 == 0 {
			result := fsm.Observed{Name: fmt.Sprint("SF", i), Parent: task.Name, At: table.At(s.Clock())}
			result.State = string(fsm.Succeeded)
			results = append(results, result)
			clients = append(clients, fsm.Observed{Name: task.Parent, Facts: task.Facts})
		}
	}

	s.Observe(fsm.ServerClient, clients...)
	s.Observe(fsm.ServerTask, tasks...)
	s.Observe(fsm.ServerResult, results...)
	s.Read(runs)

	return s
}

// BenchmarkOverview measures the requests of the overview for 50 large servers, one of which has just changed.
func BenchmarkOverview(b *testing.B) {
	env := resttest.New(b)
	var s server
	for i := range 50 {
		s = largeServer(b, env, fmt.Sprint("sesam-", i))
	}

	for _, path := range []string{"stats", "protection", "alerts", "history"} {
		env.Ask(b, "GET", "/v1/"+path, "")
		b.Run(path, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				s.Tick(time.Millisecond)
				s.Read(summaries{"task-0": s.Good(0)})
				if rec := env.Ask(b, "GET", "/v1/"+path, ""); rec.Code != 200 {
					b.Fatal(rec.Body)
				}
			}
		})
	}
}
