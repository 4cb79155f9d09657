package dev

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"bcm/pki"
)

const demoTimeout = 5 * time.Minute

// addDemoData adds sample objects to a new grid, and backs up a real directory, once with several readers.
func (g *localGrid) addDemoData(ctx context.Context) error {
	source, err := demoSource(g.options.dir)
	if err != nil {
		return err
	}

	type object = map[string]any
	retention := object{"daily": 7, "weekly": 4}
	samples := []struct {
		path string
		body object
	}{
		{"/v1/groups", object{"name": "Helpdesk", "description": "Find and restore files", "rank": 30,
			"rights": []string{"nodes:read", "data:read", "backups:read", "backups:restore"}}},
		{
			path: "/v1/users",
			body: object{
				"name":      "alan",
				"full_name": "Alan Turing",
				"password":  pki.NewBearer(""),
				"groups":    []string{"Operators"},
			},
		},
		{
			path: "/v1/users",
			body: object{
				"name":      "grace",
				"full_name": "Grace Hopper",
				"password":  pki.NewBearer(""),
				"groups":    []string{"Helpdesk"},
			},
		},
		{"/v1/clients", object{"name": "workstation", "address": "127.0.0.1", "labels": object{"site": "here"}}},
		{"/v1/clients", object{"name": "fileserver", "labels": object{"site": "here"}}},
		{"/v1/schedules", object{"name": "nightly", "cron": "30 2 * * *", "zone": "UTC"}},
		{"/v1/tasks", object{"name": "files", "client": "workstation", "source": object{"paths": []string{source}},
			"retention": retention}},
		{"/v1/tasks", object{"name": "share", "client": "fileserver", "source": object{"paths": []string{source}},
			"retention": retention, "readers": min(g.options.backupManagers, 2), "allow_overlap": true}},
	}

	for _, sample := range samples {
		if err := g.api.Ask(ctx, http.MethodPost, sample.path, sample.body, nil); err != nil {
			return err
		}
	}

	for _, task := range []string{"files", "share"} {
		if err := g.backUp(ctx, task); err != nil {
			return err
		}

		// Only now, because the schedule may be due, and a task can't run twice at once.
		if err := g.api.Ask(ctx, http.MethodPatch, "/v1/tasks/"+task, object{"schedule": "nightly"}, nil); err != nil {
			return err
		}
	}

	return nil
}

// backUp runs a task, and prints its result.
func (g *localGrid) backUp(ctx context.Context, task string) error {
	var b struct {
		ID, Status, Error string
		Stats             struct{ Files, Bytes int64 }
	}
	if err := g.api.Ask(ctx, http.MethodPost, "/v1/backups", map[string]string{"task": task}, &b); err != nil {
		return err
	}

	begun := time.Now()
	err := poll(ctx, demoTimeout, func(ctx context.Context) error {
		if err := g.api.Ask(ctx, http.MethodGet, "/v1/backups/"+b.ID, nil, &b); err != nil {
			return err
		}

		switch b.Status {
		case "succeeded", "warning":
			return nil
		case "failed", "cancelled":
			return permanentError{fmt.Errorf("backup %s is %s: %s", b.ID, b.Status, b.Error)}
		}

		return fmt.Errorf("backup %s is %s", b.ID, b.Status)
	})
	if err != nil {
		return err
	}

	fmt.Printf("ran the task %s: %d files, %.1f MiB in %.1f s, as backup %s\n",
		task, b.Stats.Files, float64(b.Stats.Bytes)/(1<<20), time.Since(begun).Seconds(), b.ID)
	return nil
}

// demoSource returns a directory that every Linux system has, or creates one.
func demoSource(dir string) (string, error) {
	for _, path := range []string{"/usr/share/zoneinfo", "/usr/share/doc"} {
		entries, err := os.ReadDir(path)
		if err == nil && len(entries) > 10 {
			return path, nil
		}
	}

	path := filepath.Join(dir, "demo-data")
	errs := []error{os.MkdirAll(path, 0o755)}
	for i := range 200 {
		errs = append(errs, os.WriteFile(filepath.Join(path, fmt.Sprintf("note-%03d.txt", i)),
			fmt.Appendf(nil, "note %d\n%s\n", i, pki.NewBearer("")), 0o644))
	}

	return path, errors.Join(errs...)
}
