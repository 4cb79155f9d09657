package diskwatch

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// fakeDisk is a disk whose probes take a while and end with an error. It collects the reports.
type fakeDisk struct {
	mu      sync.Mutex
	delay   time.Duration
	err     error
	reports []string
}

func (d *fakeDisk) set(delay time.Duration, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay, d.err = delay, err
}

func (d *fakeDisk) watcher() *Watcher {
	return &Watcher{
		Dirs:     []string{"/data"},
		Every:    3 * time.Second,
		Patience: 20 * time.Second,
		Log:      hclog.NewNullLogger(),
		Probe: func(string) error {
			d.mu.Lock()
			delay, err := d.delay, d.err
			d.mu.Unlock()

			time.Sleep(delay)
			return err
		},
		Report: func(_ context.Context, fault string) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.reports = append(d.reports, fault)
		},
	}
}

// reportsAfter waits, and returns the reports so far without repetitions.
func (d *fakeDisk) reportsAfter(wait time.Duration) []string {
	time.Sleep(wait)
	d.mu.Lock()
	defer d.mu.Unlock()

	return slices.Compact(slices.Clone(d.reports))
}

func TestFaultIsReportedAndEnds(t *testing.T) {
	const hangs = "the disk of /data hangs: a write has not ended within 20s"

	for name, c := range map[string]struct {
		delay time.Duration
		err   error
		want  []string
	}{
		"healthy":   {0, nil, nil},
		"slow":      {10 * time.Second, nil, []string{""}},
		"hanging":   {time.Minute, nil, []string{"", hangs, ""}},
		"read-only": {0, &fs.PathError{Err: syscall.EROFS}, []string{"the disk of /data is read-only", ""}},
		"full":      {0, syscall.ENOSPC, []string{"the disk of /data is full", ""}},
		"broken":    {0, syscall.EIO, []string{"the disk of /data fails: input/output error", ""}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &fakeDisk{delay: c.delay, err: c.err}
				go d.watcher().Run(t.Context())

				time.Sleep(25 * time.Second)
				d.set(0, nil)
				if got := d.reportsAfter(time.Minute); !slices.Equal(got, c.want) {
					t.Errorf("got the reports %q, want %q", got, c.want)
				}
			})
		})
	}
}

func TestSingleErrorIsNoFault(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fakeDisk{err: syscall.EMFILE}
		go d.watcher().Run(t.Context())

		time.Sleep(time.Second)
		d.set(0, nil)
		if got := d.reportsAfter(time.Minute); len(got) > 0 {
			t.Errorf("got the reports %q, want none", got)
		}
	})
}

func TestAwaitReturnsWhenTheDiskWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &fakeDisk{}
		if d.watcher().Await(t.Context()) {
			t.Error("a healthy disk had a fault")
		}

		d.set(0, syscall.EROFS)
		time.AfterFunc(time.Hour, func() { d.set(0, nil) })

		began := time.Now()
		hadFault := d.watcher().Await(t.Context())
		took := time.Since(began)
		if !hadFault || took.Round(time.Minute) != time.Hour {
			t.Errorf("got the fault %v after %v, want true after an hour", hadFault, took)
		}
	})
}

func TestProbeLeavesAMountPointEmpty(t *testing.T) {
	dir := t.TempDir()
	for _, missing := range []string{dir, filepath.Join(dir, "below")} {
		if got := describe(missing, Probe(missing)); !strings.Contains(got, "not mounted") {
			t.Errorf("got %q, want a disk that is not mounted", got)
		}
	}

	if err := os.Mkdir(filepath.Join(dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := Probe(dir); err != nil {
		t.Errorf("got %v for a directory with data, want no error", err)
	}
}
