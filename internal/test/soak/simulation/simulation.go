package simulation

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/api/client"
	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/remains"
	"bcm/internal/test/soak/world"
)

// Simulation is a grid with the model of what it must have.
type Simulation struct {
	world *world.World
	api   *client.Grid
	token string         // of the API
	roots string         // of the CA, also former ones
	env   []string       // with which the command line reaches the grid
	judge *world.Machine // a backup manager without faults, on which restores are judged
	log   io.Writer
	began time.Time

	sources map[string]*source // by the first names of their tasks
	backups map[string]*backup // by id
	faults  []*fault           // that are in effect
	damage  []*damage          // since the grid last healed
	images  map[*world.Machine][]damage
	keys    map[string]remains.Key // by the ids of repositories
	state   *savedState
	spreads map[string]spread // after the last step, if that left no fault

	salvageable map[string]bool // the snapshots whose data was somewhere after the last step

	lastLook time.Time // when the last successful look at the backups began
	wentBack bool      // an older state was restored

	servers   []*server         // none until a step needs them
	passwords map[string]string // of the users, as far as they are known
	accounts  []*account

	serverClients []*serverClient
	removables    []*removable

	step      string    // name of the current step
	past      []*fault  // all faults and operations so far
	healed    int       // how many of them the grid has healed from
	oldDamage []*damage // from before the grid last healed

	receiver *world.Receiver // nil until a step needs it
	laptop   *world.Machine  // likewise
	added    int             // machines that have joined later

	result Result

	provider *world.Provider // nil until a step needs it
	leavers  []string        // their sessions and API tokens
}

// Promise is what users can rely on.
type Promise string

// The promises. docs/contributing/testing.md explains them.
const (
	Kept   Promise = "kept"
	True   Promise = "true"
	Spoken Promise = "spoken"
	Healed Promise = "healed"
	Freed  Promise = "freed"
	Quiet  Promise = "quiet"
	Given  Promise = "given"
)

// Finding is a broken promise.
type Finding struct {
	Promise Promise
	Text    string
}

func (f *Finding) Error() string { return "not " + string(f.Promise) + ": " + f.Text }

func (p Promise) broken(format string, args ...any) error {
	return &Finding{p, fmt.Sprintf(format, args...)}
}

// Result says what a run has done and found.
type Result struct {
	Finding  *Finding
	Steps    int            // up to the finding
	Story    []Step         // these steps, with their choices by name
	Done     map[string]int // operations, by name
	Faults   map[string]int
	Backups  int // that were reported as good
	Restores int // that were compared with the source
	Days     float64
}

// Run starts a grid in an empty world, and takes the steps until one finds something. It describes them
// in the log.
func Run(w *world.World, steps []Step, log io.Writer) (Result, error) {
	s := &Simulation{
		world:     w,
		log:       log,
		began:     time.Now(),
		sources:   map[string]*source{},
		backups:   map[string]*backup{},
		keys:      map[string]remains.Key{},
		passwords: map[string]string{},
		result:    Result{Done: map[string]int{}, Faults: map[string]int{}},
	}
	if err := s.startGrid(); err != nil {
		return s.result, fmt.Errorf("starting the grid: %w", err)
	}

	for _, step := range steps {
		s.result.Steps++
		choices := step.source()
		s.result.Finding = s.take(step, choices)

		named := Step{step.Name, choices.Made()}
		s.result.Story = append(s.result.Story, named)
		s.note("that was %s", FormatSteps([]Step{named}))

		if s.result.Finding != nil {
			s.note("%v", s.result.Finding)
			s.describeGrid()
			break
		}
		if err := choices.Check(); err != nil {
			return s.result, fmt.Errorf("the step %s would tell another story: %w", FormatSteps([]Step{step}), err)
		}
	}

	s.result.Days = time.Since(s.began).Hours() / 24
	return s.result, nil
}

func (s *Simulation) take(step Step, choices *choice.Source) *Finding {
	s.note("== %s", FormatSteps([]Step{step}))
	s.step = step.Name
	s.past = append(s.past, &fault{step: step.Name})

	err := actionOf(step.Name)(s, choices)

	switch {
	case err != nil && findingOf(err) == nil:
		s.note("not possible: %v", err)
	case faults[step.Name] != nil:
		s.result.Faults[step.Name]++
	default:
		s.result.Done[step.Name]++
	}

	return findingOf(errors.Join(err, s.checkCrashes(), s.observe(), s.judgeDestruction(), s.judgeRights(),
		s.judgeRemovables(), s.judgeServerTasks(), s.judgeMoves(faults[step.Name] != nil)))
}

func findingOf(err error) *Finding {
	f, _ := errors.AsType[*Finding](err)
	return f
}

var crash = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

func (s *Simulation) checkCrashes() error {
	for _, m := range s.world.Machines {
		if m.Exits() == 0 {
			continue
		}

		log, _ := os.ReadFile(m.Log) // a process that has run has one
		if line := crash.Find(log); line != nil {
			return Healed.broken("%s has crashed: %s", m.Name, line)
		}
	}

	return nil
}

func (s *Simulation) note(format string, args ...any) {
	fmt.Fprintln(s.log, time.Now().UTC().Format("2006-01-02T15:04:05"), fmt.Sprintf(format, args...))
}

// describeGrid adds to the log what an operator would look at.
func (s *Simulation) describeGrid() {
	for _, noun := range []string{"alert", "protection", "node", "backup", "job"} {
		s.show(noun, "list")
	}

	s.show("storage", "repository", "list")
	s.show("audit", "list", "--limit", "0")
	repositories, _ := list[shownRepository](s, "repositories") // the list above has shown an error
	for _, r := range repositories {
		s.show("storage", "repository", "show", r.ID)
	}
}

// show is like command, where only the log needs the result.
func (s *Simulation) show(args ...string) { _ = s.command(args...) }

// command runs the command line, answers its questions with yes, and logs what it prints.
func (s *Simulation) command(args ...string) error {
	out, err := s.output(args...)
	if err != nil && strings.Contains(out, "--yes") {
		out, err = s.output(append(args, "--yes")...)
	}

	s.note("bcm %q: %v\n%s", args, err, out)
	return err
}

// output runs the command line for at most a minute. A repair gets longer: it asks its question after five steps.
func (s *Simulation) output(args ...string) (string, error) {
	limit := time.Minute
	if slices.Contains(args, "repair") {
		limit = runLimit
	}

	return s.world.RunFor(limit, s.env, args...)
}
