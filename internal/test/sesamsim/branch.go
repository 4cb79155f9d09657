package sesamsim

import (
	"bytes"
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"bcm/internal/test/sesamsim/table"
)

// branchFiles have the objects of each branch, by table, as a client would send them.
//
//go:embed branches/*.json
var branchFiles embed.FS

const (
	branchHistoryDays    = 28
	branchBytesPerSecond = 150 << 20 // gives scheduled backups a plausible duration
)

// Branch is the healthy server of one branch of an invented company.
type Branch map[string][]table.Row

// ReadBranch returns the branch with a name.
func ReadBranch(name string) (b Branch, err error) {
	text, err := branchFiles.ReadFile("branches/" + name + ".json")
	if err != nil {
		return nil, fmt.Errorf("unknown branch %q; use munich or chicago", name)
	}

	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	err = d.Decode(&b)

	return b, err
}

// machineData names what a task reads.
type machineData struct{ client, source string }

// branchSizes returns the bytes that the tasks of all branches read.
var branchSizes = sync.OnceValue(func() map[machineData]int64 {
	sizes := make(map[machineData]int64)
	for _, name := range []string{"munich", "chicago"} {
		branch, _ := ReadBranch(name) // both are embedded
		for _, task := range branch["tasks"] {
			size, _ := task["sourceSize"].(json.Number)
			sizes[machineData{task.Text("client"), task.Text("source")}], _ = size.Int64()
		}
	}

	return sizes
})

// addBranch creates the objects of the branch, and runs its schedules for the past weeks.
func (s *Server) addBranch(t *table.Tx) error {
	for _, d := range s.Tables() {
		for _, body := range s.Branch[d.Name] {
			if _, err := t.Create(t.Schema(d.Name), body); err != nil {
				return err
			}
		}
	}

	// The history has one failure and one warning, both early enough to be followed by successes.
	defer s.Results.SetRuns(s.Results.Runs())

	good := slices.Repeat([]string{"SUCCESSFUL"}, 31)
	s.Results.SetRuns(Runs{NextFinalStates: slices.Concat(good, []string{"ERROR"}, good, []string{"INFO"})})

	return s.fireSchedules(t, t.Now.AddDate(0, 0, -branchHistoryDays))
}
