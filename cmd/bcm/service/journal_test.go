package service

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/config"
)

// Only in systemd's journal, lines begin with their priority and have no time.
func TestJournalPriorities(t *testing.T) {
	for _, c := range []struct {
		name   string
		inode  uint64 // differs from that of the log
		json   bool
		begins []string
	}{
		{
			name: "journal",
			begins: []string{
				"<6>[INFO]  m1: ready", "<4>[WARN]  m1: slow", "<3>[ERROR] m1: broken", "<3>bcm: two", "<3>lines",
			},
		},
		{
			name: "journal, JSON",
			json: true,
			begins: []string{
				`<6>{"@level":"info"`, `<4>{"@level":"warn"`, `<3>{"@level":"error"`, "<3>bcm: two", "<3>lines",
			},
		},
		{name: "other file", inode: 1, begins: []string{"20", "20", "20", "bcm: two", "lines"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			file, err := os.Create(filepath.Join(t.TempDir(), "log"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()

			info, err := file.Stat()
			if err != nil {
				t.Fatal(err)
			}

			is := info.Sys().(*syscall.Stat_t)
			t.Setenv("JOURNAL_STREAM", fmt.Sprintf("%d:%d", is.Dev, is.Ino+c.inode))

			log := NewLog(config.Config{Name: "m1", LogJSON: c.json}, file)
			log.Info("ready")
			log.Warn("slow")
			log.Error("broken")
			fmt.Fprint(ErrorWriter(file), "bcm: two\nlines\n")

			written, err := os.ReadFile(file.Name())
			if err != nil {
				t.Fatal(err)
			}
			lines := bytes.Split(bytes.TrimSpace(written), []byte("\n"))
			if len(lines) != len(c.begins) {
				t.Fatalf("%d lines, want %d:\n%s", len(lines), len(c.begins), written)
			}

			for i, want := range c.begins {
				if !strings.HasPrefix(string(lines[i]), want) {
					t.Errorf("line %d is %q, want it to begin with %q", i+1, lines[i], want)
				}
			}
		})
	}
}
