package dial

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/internal/jsonfile"
)

const (
	fileName     = "known-addresses.json"
	flushTimeout = 3 * time.Second
)

// Remember reads the addresses that earlier processes have left in a directory, and saves new ones
// there. The file is a cache: if it is damaged or can't be written, connections work without it.
func Remember(dir string, log hclog.Logger) { system.remember(dir, log) }

// Flush waits until the addresses are saved. Call it before the process ends.
func Flush() { system.flush() }

func (b *book) remember(dir string, log hclog.Logger) {
	b.mu.Lock()
	defer b.mu.Unlock()

	file := filepath.Join(dir, fileName)
	if file == b.file {
		return
	}
	b.file, b.log = file, log

	var saved map[string]known
	data, err := os.ReadFile(file)
	if err == nil && json.Unmarshal(data, &saved) == nil {
		maps.Copy(b.hosts, saved)
	}
}

// save needs the lock. It writes in the background, because a node whose disk hangs must still
// connect to report that.
func (b *book) save() {
	b.unsaved = true
	if b.file != "" && b.saving == nil {
		b.saving = make(chan struct{})
		go b.writeChanges()
	}
}

func (b *book) writeChanges() {
	b.mu.Lock()
	defer b.mu.Unlock()

	for b.unsaved {
		b.unsaved = false
		file, hosts := b.file, maps.Clone(b.hosts)

		b.mu.Unlock()
		err := write(file, hosts)
		b.mu.Lock()

		if err != nil {
			b.log.Debug("saving the addresses of host names failed", "error", err)
			b.unsaved = true // the next lookup tries again
			break
		}
	}

	close(b.saving)
	b.saving = nil
}

func write(file string, hosts map[string]known) error {
	data, err := json.MarshalIndent(hosts, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	return jsonfile.Replace(file, append(data, '\n'), 0o600)
}

func (b *book) flush() {
	b.mu.Lock()
	saving := b.saving
	b.mu.Unlock()

	if saving != nil {
		select {
		case <-saving:
		case <-time.After(flushTimeout):
		}
	}
}
