package daemon

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"

	"bcm/agent/backup"
	"bcm/api/backend"
	"bcm/fsm"
	"bcm/pki"
)

// Clients retry "unavailable" errors, so missing files need another code.
func TestBrowseError(t *testing.T) {
	for err, want := range map[error]fsm.Code{
		backup.ErrNotFound: fsm.NotFound, backup.ErrNoRepository: fsm.NotFound, backup.ErrQuery: fsm.Invalid,
		backup.ErrForbidden: fsm.Unavailable, context.DeadlineExceeded: fsm.Unavailable,
	} {
		if got := fsm.CodeOf(browseError(fmt.Errorf("looking: %w", err), "folder /x")); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}

// A mode includes the special bits.
func TestOctal(t *testing.T) {
	for mode, want := range map[fs.FileMode]string{
		0o640:                              "0640",
		fs.ModeDir | 0o755:                 "0755",
		0:                                  "0000",
		fs.ModeSetuid | 0o755:              "4755",
		fs.ModeSetgid | 0o750:              "2750",
		fs.ModeDir | fs.ModeSticky | 0o777: "1777",
		fs.ModeSetuid | fs.ModeSetgid | fs.ModeSticky: "7000",
	} {
		if got := octalMode(mode); got != want {
			t.Errorf("%v: %s, want %s", mode, got, want)
		}
	}
}

// hostsEngine is an engine for a backup whose only source is the file /etc/hosts.
type hostsEngine struct{ backup.Engine }

func (hostsEngine) Stat(_ context.Context, _ backup.Repo, _ backup.SnapshotID, at string) (backup.Entry, error) {
	if at != "/etc/hosts" {
		return backup.Entry{}, backup.ErrNotFound
	}
	return backup.Entry{Name: "hosts", Size: 5}, nil
}

func (hostsEngine) Open(context.Context, backup.Repo, backup.SnapshotID, string) (io.ReadSeekCloser, error) {
	return stringContent{strings.NewReader("hello")}, nil
}

type stringContent struct{ *strings.Reader }

func (stringContent) Close() error { return nil }

// A file can be opened by its path on the client, even if the backup lacks the folders
// above it.
func TestOpenByClientPath(t *testing.T) {
	f := storedFiles{engine: hostsEngine{}, connector: backup.NewConnector(&pki.Holder{}, "")}
	in := backend.Stored{
		Snapshot:   "s",
		Repository: fsm.RepositoryAccess{Password: "p", Storages: []fsm.Peer{{ID: "n", Address: "a:1"}}},
	}

	r, file, err := f.Open(t.Context(), in, "/etc/hosts")
	if err != nil || file.Path != "/etc/hosts" || file.Size != 5 || r.Close() != nil {
		t.Errorf("%+v, %v", file, err)
	}
	if _, _, err := f.Open(t.Context(), in, "/etc/nothing"); fsm.CodeOf(err) != fsm.NotFound {
		t.Errorf("what is not there: %v", err)
	}
}
