package restore

import (
	"encoding/binary"
	"encoding/json"
	"iter"
	"slices"
	"strings"
	"sync"

	"bcm/agent/backup/kopia/spill"
	"bcm/agent/backup/kopia/target"
	"bcm/agent/backup/kopia/tree"
)

// spillBytesPerEntry scales the memory for sorting with [Request.HugeFolder].
const spillBytesPerEntry = 400

// jobSorter keeps jobs for the end of a restore, in a temporary file if there are many. It returns
// them in the order of their keys. add is safe for concurrent use.
type jobSorter struct {
	mu      sync.Mutex
	records *spill.Sorter // each is a key, a zero byte and a savedJob
	targets []*target.Target
}

// sortedJob is a job with its key.
type sortedJob struct {
	key string
	pendingDir
}

// savedJob is a job as JSON. Paths are bytes, because they need not be UTF-8.
type savedJob struct {
	Entry    *tree.Entry `json:"e"`
	Target   int         `json:"t,omitempty"`
	Path     []byte      `json:"p"`
	InNewDir bool        `json:"n,omitempty"`
	Dir      *target.Dir `json:"d,omitempty"` // without its path
	DirPath  []byte      `json:"dp,omitempty"`
}

// add saves a job. Only a directory has the field dir.
func (s *jobSorter) add(key string, j pendingDir) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if !slices.Contains(s.targets, j.dest) {
		s.targets = append(s.targets, j.dest)
	}

	saved := savedJob{
		Entry:    j.entry,
		Target:   slices.Index(s.targets, j.dest),
		Path:     []byte(j.rel),
		InNewDir: j.inNewDir,
		DirPath:  []byte(j.dir.Path),
	}
	if j.dir.Path != "" {
		j.dir.Path, saved.Dir = "", &j.dir
	}

	text, err := json.Marshal(saved)
	if err != nil {
		return err
	}

	return s.records.Add(key + "\x00" + string(text))
}

// all returns the jobs. An error ends the sequence.
func (s *jobSorter) all() iter.Seq2[sortedJob, error] {
	return func(yield func(sortedJob, error) bool) {
		for record, err := range s.records.All() {
			var j sortedJob
			if err == nil {
				j, err = s.decode(record)
			}
			if !yield(j, err) || err != nil {
				return
			}
		}
	}
}

func (s *jobSorter) decode(record string) (sortedJob, error) {
	end := strings.LastIndexByte(record, 0)

	var saved savedJob
	if err := json.Unmarshal([]byte(record[end+1:]), &saved); err != nil {
		return sortedJob{}, err
	}

	j := sortedJob{key: record[:end]}
	j.job = job{
		entry:    saved.Entry,
		dest:     s.targets[saved.Target],
		rel:      string(saved.Path),
		inNewDir: saved.InNewDir,
	}

	if saved.Dir != nil {
		j.dir = *saved.Dir
		j.dir.Path = string(saved.DirPath)
	}

	return j, nil
}

// eachGroup calls visit with the jobs whose keys are equal up to the first zero byte.
func (s *jobSorter) eachGroup(visit func([]job) error) error {
	var group []job
	current := ""
	for j, err := range s.all() {
		if err != nil {
			return err
		}

		prefix, _, _ := strings.Cut(j.key, "\x00")
		if prefix != current && len(group) > 0 {
			if err := visit(group); err != nil {
				return err
			}
			group = nil
		}

		group, current = append(group, j.job), prefix
	}

	if len(group) == 0 {
		return nil
	}

	return visit(group)
}

// close frees the temporary file.
func (s *jobSorter) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records.Close()
}

// descendingKey returns a key that sorts greater numbers first.
func descendingKey(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, ^n)) }
