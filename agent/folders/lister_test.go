package folders

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"bcm/fsm"
)

// must fails the test if a step of its preparation failed.
func must(t *testing.T, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

// summary returns an entry in one line.
func summary(e fsm.FolderEntry) string {
	parts := []string{e.Type, fmt.Sprintf("%q", e.Name)}
	if e.Size > 0 {
		parts = append(parts, fmt.Sprint(e.Size))
	}
	if e.Garbled {
		parts = append(parts, "garbled")
	}
	if e.Target != "" {
		parts = append(parts, "-> "+e.Target)
	}
	if e.Problem != "" {
		parts = append(parts, "("+e.Problem+")")
	}

	return strings.Join(parts, " ")
}

func summaries(l fsm.FolderListing) string {
	var all []string
	for _, e := range l.Entries {
		all = append(all, summary(e))
	}
	return strings.Join(all, "\n")
}

// asNobody runs do with the rights of an ordinary user.
func asNobody(t *testing.T, do func()) {
	t.Helper()
	if os.Geteuid() != 0 {
		do()
		return
	}

	const nobody = 65534
	must(t, syscall.Setresuid(-1, nobody, -1))
	defer func() { must(t, syscall.Setresuid(-1, 0, -1)) }()

	do()
}

// newTree returns a folder that everybody may read. t.TempDir is only for its owner.
func newTree(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "folder")
	must(t, err, os.Chmod(dir, 0o755))
	t.Cleanup(func() { must(t, os.RemoveAll(dir)) })
	return dir
}

func TestList(t *testing.T) {
	dir := newTree(t)
	in := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"web", "private", "storage", "storage/blobs", "caf\xe9"} {
		must(t, os.Mkdir(in(name), 0o755))
	}

	for _, name := range []string{
		"a.txt", "secret", "storage/format", "storage/lock", "private/inside", "web/index.html",
	} {
		must(t, os.WriteFile(in(name), []byte("hello"), 0o644))
	}

	must(t, os.WriteFile(in("storage/format"), []byte("bcm-storage 1\n"), 0o644))
	must(t, os.Chmod(in("private"), 0), os.Chmod(in("secret"), 0), os.Symlink("web", in("www")),
		unix.Mkfifo(in("pipe"), 0o644), os.Symlink("nowhere", in("broken")))
	l, ctx := New(), t.Context()
	asNobody(t, func() {
		want := `directory "caf` + "\uFFFD" + `" garbled
directory "private" (permission denied)
directory "storage" (this is data of the grid itself, which is not listed)
directory "web"
file "a.txt" 5
symlink "broken" -> nowhere
other "pipe"
file "secret" 5 (permission denied)
symlink "www" -> web`

		got := l.List(ctx, dir+"/")
		if summaries(got) != want || got.Total != 9 || got.Self.Type != fsm.DirectoryEntry || got.Self.Modified == 0 {
			t.Errorf("%+v\n%s", got.Self, summaries(got))
		}

		for path, want := range map[string]string{
			in("private"):        `directory "" (permission denied)`,
			in("private/inside"): ` "" (permission denied)`,
			in("storage"):        `directory "" (this is data of the grid itself, which is not listed)`,
			in("storage/blobs"):  ` "" (this is data of the grid itself, which is not listed)`,
			in("a.txt"):          `file "" 5`,
			in("secret"):         `file "" 5 (permission denied)`,
			in("pipe"):           `other ""`,
			"relative":           ` "" (the path must begin with /)`,
			"/\x00":              ` "" (the path must begin with /)`,
		} {
			got := l.List(ctx, path)
			if summary(got.Self) != want || got.Missing || len(got.Entries) > 0 {
				t.Errorf("%q: %s, %+v", path, summary(got.Self), got)
			}
		}

		for _, path := range []string{in("nothing"), in("broken"), in("a.txt/below")} {
			if got := l.List(ctx, path); !got.Missing {
				t.Errorf("%s exists: %+v", path, got)
			}
		}

		got = l.List(ctx, in("www"))
		if summary(got.Self) != `directory "" -> `+in("web") || summaries(got) != `file "index.html" 5` {
			t.Errorf("through a symlink: %s\n%s", summary(got.Self), summaries(got))
		}
	})

	got := l.List(ctx, "/")
	if got.Self.Type != fsm.DirectoryEntry || got.Self.Problem != "" || len(got.Entries) == 0 {
		t.Errorf("/: %+v", got)
	}
}

func TestLargeFolderIsCut(t *testing.T) {
	dir := t.TempDir()
	for i := range maxEntries + 500 {
		must(t, os.WriteFile(filepath.Join(dir, fmt.Sprintf("%06d", i)), nil, 0o600))
	}

	must(t, os.Mkdir(filepath.Join(dir, "zoo"), 0o700))
	got := New().List(t.Context(), dir)
	if got.Total != maxEntries+501 ||
		len(got.Entries) != maxEntries ||
		got.Entries[0].Name != "zoo" ||
		got.Entries[1].Name != "000000" {
		t.Errorf("%d of %d entries, first %+v", len(got.Entries), got.Total, got.Entries[:2])
	}
}

// mountDead mounts a file system whose server never responds. At the end of the test, the server
// "dies", which ends all calls that wait for it.
func mountDead(t *testing.T, at string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("mounting requires root")
	}
	server, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skipf("/dev/fuse: %v", err)
	}

	options := fmt.Sprintf("fd=%d,rootmode=40755,user_id=0,group_id=0,allow_other", server)
	if err := unix.Mount("dead", at, "fuse", unix.MS_NOSUID|unix.MS_NODEV, options); err != nil {
		unix.Close(server)
		t.Skipf("mounting: %v", err)
	}
	t.Cleanup(func() { must(t, unix.Close(server), unix.Unmount(at, unix.MNT_DETACH)) })
}

// A mounted file system whose server is down delays neither the folder that it is in nor the agent.
func TestDeadFileSystem(t *testing.T) {
	dir := t.TempDir()
	dead := filepath.Join(dir, "dead")
	must(t, os.Mkdir(dead, 0o755), os.Mkdir(filepath.Join(dir, "fine"), 0o755))
	mountDead(t, dead)
	l := New()
	began := time.Now()

	got := l.List(t.Context(), dir)
	if summaries(got) != `directory "dead" (`+reasonUnresponsive+`)`+"\n"+`directory "fine"` {
		t.Errorf("the folder with the mount point:\n%s", summaries(got))
	}

	for _, path := range []string{dead, filepath.Join(dead, "below")} {
		got := l.List(t.Context(), path)
		if got.Self.Problem != reasonUnresponsive || got.Missing {
			t.Errorf("%s: %+v", path, got)
		}
	}

	if took := time.Since(began); took > 3*folderTimeout {
		t.Errorf("it took %v", took)
	}

	for range 3 * maxCalls { // more requests than may wait at once
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		l.List(ctx, dead)
		cancel()
	}

	if n := len(l.callSlots); n != maxCalls {
		t.Errorf("%d calls wait, want %d", n, maxCalls)
	}
}
