package clustertest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"bcm/cluster"
)

// runningTasks records on which members a task is running.
type runningTasks struct {
	mu  sync.Mutex
	ids map[string]bool
}

// task returns a task of a member that runs until the term ends.
func (r *runningTasks) task(id string) cluster.Task {
	set := func(running bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if running {
			r.ids[id] = true
		} else {
			delete(r.ids, id)
		}
	}

	return func(term context.Context) error {
		set(true)
		defer set(false)
		<-term.Done()
		return term.Err()
	}
}

// on returns the ids of the members that run the task.
func (r *runningTasks) on() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Collect(maps.Keys(r.ids))
}

// A task runs on the leader and nowhere else, whether the leadership is handed over or lost.
func TestTaskRunsOnTheLeader(t *testing.T) {
	tasks := &runningTasks{ids: make(map[string]bool)}
	Run(t, 3, func(t *testing.T, c *Cluster) {
		await := func(what string, former *Member) {
			t.Helper()
			c.Await(what, func() bool {
				leader := c.Leader()
				return leader != nil && leader != former && slices.Equal(tasks.on(), []string{leader.ID})
			})
		}

		await("the first leader runs the task", nil)
		former := c.Leader()
		if err := former.TransferLeadership(context.Background(), ""); err != nil {
			t.Fatal(err)
		}

		await("only the next leader runs the task", former)
		former = c.Leader()
		c.Partition(former)
		await("the task ends on a leader that is cut off", former)
		c.Heal()
		c.Settle()
		former = c.Leader()
		former.Kill()
		await("the task ends on a leader that is killed", former)
	}, func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) { cfg.Tasks["test"] = tasks.task(cfg.ID) }
	})
}

// A task that fails starts again after growing pauses. After it has run for a while, the next pause
// is short again. A task that is done does not start again.
func TestFailedTaskStartsAgain(t *testing.T) {
	var mu sync.Mutex
	var begun []time.Time
	failing := func(term context.Context) error {
		mu.Lock()
		begun = append(begun, time.Now())
		last := len(begun) == 7
		mu.Unlock()

		if last {
			select {
			case <-time.After(time.Minute):
			case <-term.Done():
			}
		}

		return errors.New("no answer")
	}

	done := 0
	once := func(context.Context) error {
		mu.Lock()
		defer mu.Unlock()
		done++
		return nil
	}

	Run(t, 1, func(t *testing.T, _ *Cluster) {
		time.Sleep(130 * time.Second)
		mu.Lock()
		defer mu.Unlock()

		var pauses []int
		for i := range len(begun) - 1 {
			pauses = append(pauses, int(begun[i+1].Sub(begun[i]).Round(time.Second)/time.Second))
		}

		if want := []int{1, 2, 4, 8, 16, 30, 60 + 1, 2, 4}; !slices.Equal(pauses, want) {
			t.Errorf("seconds between the starts: %v, want %v", pauses, want)
		}
		if done != 1 {
			t.Errorf("the other task ran %d times", done)
		}
	}, func(c *Cluster) {
		c.Configure = func(cfg *cluster.Config) { cfg.Tasks["failing"], cfg.Tasks["once"] = failing, once }
	})
}
