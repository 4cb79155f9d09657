package disk

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/agent/storage/blob"
)

const childVar = "BCM_TEST_STORE_CHILD"

// TestMain can run the test binary as the process that TestStoreSurvivesKill kills.
func TestMain(m *testing.M) {
	if dir := os.Getenv(childVar); dir != "" {
		storeForever(dir)
	}
	os.Exit(m.Run())
}

// storeForever stores blobs and prints the name of each acknowledged one.
func storeForever(dir string) {
	s, err := Open(dir, Options{}, hclog.NewNullLogger())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}

	for i := 0; ; i++ {
		name := fmt.Sprintf("p%06d", i)
		if err := put(s, "ns", name, bytes.Repeat([]byte(name), 20_000)); err != nil {
			fmt.Println(err)
			os.Exit(1)
		}

		fmt.Println(name)
	}
}

func TestStoreSurvivesKill(t *testing.T) {
	dir := t.TempDir()
	for round := range 3 {
		child := exec.CommandContext(t.Context(), os.Args[0])
		child.Env = append(os.Environ(), childVar+"="+filepath.Join(dir, fmt.Sprint(round)))
		out, err := child.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := child.Start(); err != nil {
			t.Fatal(err)
		}

		var acknowledged []string
		for lines := bufio.NewScanner(out); lines.Scan(); {
			acknowledged = append(acknowledged, lines.Text())
			if len(acknowledged) == 10 {
				if err := child.Process.Kill(); err != nil { // during the next upload
					t.Fatal(err)
				}
			}
		}

		_ = child.Wait() // killed, so the error is expected
		s := openStore(t, filepath.Join(dir, fmt.Sprint(round)), Options{})
		for _, name := range acknowledged {
			if !bytes.Equal(content(t, s, "ns", name), bytes.Repeat([]byte(name), 20_000)) {
				t.Errorf("%s was acknowledged but is damaged", name)
			}
		}

		all, err := s.List("ns", "", time.Time{})
		if err != nil || len(all) < len(acknowledged) {
			t.Errorf("%d listed, %d acknowledged, %v", len(all), len(acknowledged), err)
		}

		for _, info := range all {
			stat, err := s.Stat("ns", info.Name)
			if err != nil || sha256.Sum256(content(t, s, "ns", info.Name)) != stat.Sum {
				t.Errorf("%s is listed but damaged: %v", info.Name, err)
			}
		}

		if left := files(t, filepath.Join(s.dir, "tmp")); len(left) > 0 {
			t.Errorf("temporary files left by the crash: %v", left)
		}
	}
}

func TestStoreIsLocked(t *testing.T) {
	dir := t.TempDir()
	openStore(t, dir, Options{})
	if _, err := Open(dir, Options{}, hclog.NewNullLogger()); !errors.Is(err, agent.ErrLocked) {
		t.Errorf("opened twice: %v", err)
	}
}

func TestStoreHidesDamagedBlobs(t *testing.T) {
	data := []byte(strings.Repeat("data", 1000))
	damage := map[string]func(path string) error{
		"truncated": func(p string) error { return os.Truncate(p, headerSize+10) },
		"empty":     func(p string) error { return os.Truncate(p, 0) },
		"longer": func(p string) error {
			return os.WriteFile(p, append(header{size: int64(len(data))}.encode(), append(data, 'x')...), 0o600)
		},
		"head overwritten": func(p string) error {
			file, err := os.ReadFile(p)
			if err != nil {
				return err
			}

			file[12]++ // in the time of creation, so any fixed value may be there already

			return os.WriteFile(p, file, 0o600)
		},
		"foreign":  func(p string) error { return os.WriteFile(p, data, 0o600) },
		"misnamed": func(p string) error { return os.Rename(p, p+"x") },
	}

	for name, spoil := range damage {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := openStore(t, dir, Options{})
			mustPut(t, s, "ns", "p1", data)
			mustPut(t, s, "ns", "p2", data)

			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			if err := spoil(s.path("ns", "p1")); err != nil {
				t.Fatal(err)
			}

			s = openStore(t, dir, Options{})
			all, err := s.List("ns", "", time.Time{})
			noError(t, err)
			wantEqual(t, "listed: len(all)", len(all), 1)
			wantEqual(t, "listed: all[0].Name", all[0].Name, "p2")
			if _, err := s.Get("ns", "p1"); !errors.Is(err, blob.ErrMissing) {
				t.Errorf("read: %v", err)
			}

			u, err := s.Usage()
			if err != nil || u.Damaged != 1 {
				t.Errorf("usage %+v, %v", u, err)
			}

			mustPut(t, s, "ns", "p1", data) // it can be stored again
		})
	}
}

func FuzzReadHead(f *testing.F) {
	f.Add(header{created: time.Unix(5, 0), size: 3}.encode(), int64(headerSize+3))
	f.Add([]byte("bcmblob1"), int64(8))
	f.Fuzz(func(t *testing.T, data []byte, size int64) {
		h, err := readHeader(bytes.NewReader(data), size)
		if err != nil {
			return
		}
		if size != headerSize+h.size || !bytes.Equal(h.encode()[:60], data[:60]) {
			t.Errorf("read %+v from a file of %d bytes", h, size)
		}
	})
}
