package simulation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// object is the body of a request.
type object = map[string]any

// shownRun is a backup or a job, as the API shows it.
type shownRun struct {
	ID, Kind, Status, Error string
	Task, Client, Node      string
	Repository, Snapshot    string
	Slot, Anomaly           string
	Lost, Usable            bool
	Condition               string
	Flags                   []string
	Attempt                 int
	Progress                struct{ Files, Bytes, Uploaded int64 }
	WaitsFor                struct{ Text string } `json:"waits_for"`
	RetryAt                 string                `json:"retry_at"`
	StartedAt               time.Time             `json:"started_at"`
	BinUntil                time.Time             `json:"bin_until"`
	FinishedAt              time.Time             `json:"finished_at"`
	TakenAt                 time.Time             `json:"taken_at"`
	DamagedBackups          []string              `json:"damaged_backups"`
}

func (r shownRun) good() bool { return r.Status == "succeeded" || r.Status == "warning" }

// isLost reports whether the fixed storages have lost a backup. A removable disk may have it.
func (r shownRun) isLost() bool { return r.Lost || slices.Contains(r.Flags, "off_site") }

func (r shownRun) isImport() bool { return !r.TakenAt.IsZero() }

func (r shownRun) isAdopted() bool { return r.Snapshot != "" && r.Node == "" }

func (r shownRun) ended() bool {
	return !slices.Contains([]string{"queued", "assigned", "running", "interrupted"}, r.Status)
}

func (r shownRun) String() string {
	return fmt.Sprintf("%s %s of %s on %q is %s: %s%s",
		r.Kind, r.ID, r.Repository, r.Node, r.Status, r.Error, r.WaitsFor.Text)
}

// named is a client, a task or a node.
type named struct{ ID, Name, Client, Status string }

type shownVolume struct {
	Open     bool
	ID       string
	Storages []string
	Copies   []shownCopy
}

type shownCopy struct{ Storage, State, Error string }

type shownRepository struct {
	shownVolume
	Name      string
	Volumes   []shownVolume
	OldCopies []shownCopy `json:"old_copies"`
}

type shownAlert struct {
	Kind, Severity, Text, Command string
	Object                        named
}

type shownProtection struct {
	Client, Status, Reason string
	Failure                *struct{ Task string }
}

// firstName returns the name that a client or a task was created with, or that of the client for a
// repository. Later names add a suffix to it.
func firstName(name string) string {
	first, _, _ := strings.Cut(name, "-")
	return first
}

func (s *Simulation) get(path string, out any) error {
	return s.api.Ask(context.Background(), http.MethodGet, "/v1/"+path, nil, out)
}

// change sends a request that changes something, and returns the run that it has started, if any.
func (s *Simulation) change(method, path string, in any) (started shownRun, err error) {
	var out any = &started
	if method != http.MethodPost {
		out = nil
	}

	err = s.api.Ask(context.Background(), method, "/v1/"+path, in, out)
	s.note("%s %s %v: %s %v", method, path, in, started.ID, err)

	return started, err
}

func (s *Simulation) post(path string, in any) error {
	_, err := s.change(http.MethodPost, path, in)
	return err
}

func (s *Simulation) patch(path string, in object) error {
	_, err := s.change(http.MethodPatch, path, in)
	return err
}

func (s *Simulation) remove(path string) error {
	_, err := s.change(http.MethodDelete, path, nil)
	return err
}

// list returns the newest state of a list. It fails while there is no leader.
func list[T any](s *Simulation, noun string, filters ...string) ([]T, error) {
	// The model knows only the grid's own backups.
	if hasWord("clients tasks backups repositories protection", noun) &&
		!strings.Contains(fmt.Sprint(filters), "origin") {
		filters = append(filters, "origin=cluster")
	}

	var page struct{ Items []T }
	err := s.get(noun+"?"+strings.Join(append(filters, "consistent=true", "limit=1000"), "&"), &page)

	return page.Items, err
}

// unfinished returns the backups and jobs that have not ended.
func (s *Simulation) unfinished() ([]shownRun, error) {
	const filter = "status=queued&status=assigned&status=running&status=interrupted"
	backups, err := list[shownRun](s, "backups", filter)
	if err != nil {
		return nil, err
	}

	jobs, err := list[shownRun](s, "jobs", filter)
	return append(backups, jobs...), err
}

// await calls check until it returns nil or a finding, and returns its last error.
func await(limit time.Duration, check func() error) error {
	for began := time.Now(); ; {
		err := check()
		if err == nil || findingOf(err) != nil || time.Since(began) > limit {
			return err
		}

		time.Sleep(time.Second/10 + min(time.Since(began)/8, 10*time.Second))
	}
}

// runLimit is how long the judge waits for a run.
const runLimit = 5 * time.Minute

// run starts a backup or a job, which is shown in the list noun, and returns an error unless it ends well.
func (s *Simulation) run(noun, path string, in object) (shownRun, error) {
	r, err := s.change(http.MethodPost, path, in)
	if err != nil {
		return r, err
	}

	return s.awaitRun(noun, r)
}

// awaitRun returns an error unless a run ends well.
func (s *Simulation) awaitRun(noun string, r shownRun) (shownRun, error) {
	err := await(runLimit, func() error {
		var now shownRun
		if err := s.get(noun+"/"+r.ID, &now); err != nil {
			return err
		}
		if r = now; !r.ended() {
			return errors.New(r.String())
		}
		return nil
	})
	if err == nil && !r.good() {
		err = errors.New(r.String())
	}

	return r, err
}
