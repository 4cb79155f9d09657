package nas

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"time"

	"bcm/internal/backoff"
	"bcm/internal/bcmbench/benchgrid"
)

const (
	backupTimeout = time.Hour
	// pollInterval is long, because each request adds to the measured CPU time. The elapsed time
	// comes from the manager.
	pollInterval = 500 * time.Millisecond
)

// fields are the body of a request.
type fields = map[string]any

// task is a backup task with a repository of its own.
type task struct {
	name string
	tree tree
}

// settings are the options of a task that the measurements vary.
type settings struct {
	Readers  int `json:"readers"`
	MaxReads int `json:"max_reads"`
}

// sample is the cost of one backup, in seconds.
type sample struct {
	wall float64 // from the request to the end
	cpu  float64 // of all processes of the grid
}

// backupRecord has the fields of a backup that matter here.
type backupRecord struct {
	benchgrid.BackupTimes
	ID, Error string
	Stats     struct{ Files, Bytes, Warnings int64 }
}

// divisionRecord has the fields of a backup's division that matter here.
type divisionRecord struct {
	Reason  string
	Parts   int
	Failed  int `json:"parts_failed"`
	Readers []struct {
		Busy float64 `json:"busy_seconds"`
	}
	Times struct {
		Parts  float64 `json:"parts_seconds"`
		Serial float64 `json:"serial_seconds"`
	}
}

// addClient adds a client and returns its name. A small backup on one of the nodes, or on any,
// creates its repository.
func (s *site) addClient(ctx context.Context, nodes ...string) (string, error) {
	s.tasks++
	name := fmt.Sprintf("nas-%d", s.tasks)
	if err := s.grid.Call(ctx, http.MethodPost, "/v1/clients", fields{"name": name}, nil); err != nil {
		return "", err
	}

	small := fields{
		"name":   name,
		"client": name,
		"source": fields{"command": []string{"seq", "1000"}, "name": "numbers"},
		"nodes":  append([]string{}, nodes...),
	}
	if err := s.grid.Call(ctx, http.MethodPost, "/v1/tasks", small, nil); err != nil {
		return "", err
	}

	_, err := s.run(ctx, name)
	return name, err
}

// addTask adds a task for a tree. Its repository exists, but has none of the tree's data.
func (s *site) addTask(ctx context.Context, t tree) (task, error) {
	client, err := s.addClient(ctx)
	if err != nil {
		return task{}, err
	}

	name := client + "-files"
	in := fields{"name": name, "client": client, "source": fields{"paths": []string{t.path}}}

	return task{name, t}, s.grid.Call(ctx, http.MethodPost, "/v1/tasks", in, nil)
}

// run starts a backup of a task, and waits until it has succeeded.
func (s *site) run(ctx context.Context, task string) (b backupRecord, err error) {
	ctx, cancel := context.WithTimeout(ctx, backupTimeout)
	defer cancel()

	if err := s.grid.Call(ctx, http.MethodPost, "/v1/backups", fields{"task": task}, &b); err != nil {
		return b, err
	}

	for !b.Finished() {
		if err := backoff.Sleep(ctx, pollInterval); err != nil {
			return b, err
		}
		if err := s.grid.Call(ctx, http.MethodGet, "/v1/backups/"+b.ID, nil, &b); err != nil {
			return b, err
		}
	}

	if b.Status != "succeeded" {
		return b, fmt.Errorf("backup %s: %s: %s", b.ID, b.Status, b.Error)
	}

	return b, nil
}

// firstBackup measures a backup of a tree into a new repository.
func (s *site) firstBackup(ctx context.Context, t tree, with settings) (sample, error) {
	task, err := s.addTask(ctx, t)
	if err != nil {
		return sample{}, err
	}

	return s.backUp(ctx, task, with)
}

// backUp measures a backup, checks that it has all files, and prints a line about it.
func (s *site) backUp(ctx context.Context, t task, with settings) (sample, error) {
	if err := s.grid.Call(ctx, http.MethodPatch, "/v1/tasks/"+t.name, with, nil); err != nil {
		return sample{}, err
	}
	if err := s.server.ResetCounters(); err != nil {
		return sample{}, err
	}

	before, err := s.cpu()
	if err != nil {
		return sample{}, err
	}

	b, err := s.run(ctx, t.name)
	if err != nil {
		return sample{}, err
	}

	after, err := s.cpu()
	if err != nil {
		return sample{}, err
	}

	got := b.Stats
	if got.Files != t.tree.files || got.Bytes != t.tree.bytes || got.Warnings > 0 {
		return sample{}, fmt.Errorf("backup %s has %d files, %d bytes and %d warnings, want %d, %d and none",
			b.ID, got.Files, got.Bytes, got.Warnings, t.tree.files, t.tree.bytes)
	}

	took := sample{b.FinishedAt.Sub(b.CreatedAt).Seconds(), (after - before).Seconds()}
	return took, s.describe(ctx, b, with, took)
}

// describe prints where the time of a backup went. It returns an error if fewer readers than
// requested took part.
func (s *site) describe(ctx context.Context, b backupRecord, with settings, took sample) error {
	counters, err := s.server.Counters()
	if err != nil {
		return err
	}

	line := fmt.Sprintf("  %d files, readers %d: %.1f s, CPU %.1f s, %d operations, %.0f at once",
		b.Stats.Files, with.Readers, took.wall, took.cpu, counters.Operations, counters.MeanInFlight())
	if with.Readers == 1 {
		fmt.Fprintln(os.Stderr, line)
		return nil
	}

	var d divisionRecord
	if err := s.grid.Call(ctx, http.MethodGet, "/v1/backups/"+b.ID+"/division", nil, &d); err != nil {
		return err
	}
	if len(d.Readers) != with.Readers {
		return fmt.Errorf("backup %s had %d readers, want %d: %s", b.ID, len(d.Readers), with.Readers, d.Reason)
	}

	var busy float64
	for _, r := range d.Readers {
		busy += r.Busy
	}

	fmt.Fprintf(os.Stderr, "%s; %d parts in %.1f s, %d not completed, readers %.0f %% busy, one node alone %.1f s\n",
		line, d.Parts, d.Times.Parts, d.Failed, 100*busy/float64(with.Readers)/d.Times.Parts, d.Times.Serial)

	return nil
}
