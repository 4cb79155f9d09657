package released

import (
	"archive/tar"
	"bytes"
	"embed"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

//go:embed *.zst *.json scripts.txt
var files embed.FS // tests of any package need no path to them

// Version is a released version, named by its commit.
type Version string

// The released versions.
const (
	First   Version = "9d6f5da"
	Second  Version = "f970272c"
	Third   Version = "ba08b9a9"
	Fourth  Version = "88abc620"
	Fifth   Version = "04a5d5b6"
	Sixth   Version = "013dd814"
	Seventh Version = "d0c7c733"

	Latest = Seventh
)

var versions = []Version{First, Second, Third, Fourth, Fifth, Sixth, Seventh}

// AtLeast reports whether v is the other version or a later one.
func (v Version) AtLeast(other Version) bool {
	return slices.Index(versions, v) >= slices.Index(versions, other)
}

// Each runs a subtest for each released version, the oldest first.
func Each(t *testing.T, test func(t *testing.T, v Version)) {
	t.Helper()

	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) { test(t, v) })
	}
}

// Surface returns the JSON that lists the routes and commands of the version.
func (v Version) Surface(t testing.TB) []byte { return readEmbedded(t, "surface-"+string(v)+".json") }

// Scripts lists the exit codes and CSV columns of the latest release.
func Scripts(t testing.TB) string { return string(readEmbedded(t, "scripts.txt")) }

// Unpack writes the version's large grid into a temporary directory of the test and returns its path.
func (v Version) Unpack(t testing.TB) string {
	t.Helper()

	return unpackEmbedded(t, string(v)+".tar.zst")
}

// UnpackKilled is like [Version.Unpack], for the small grid whose processes were killed. Each manager has a raft
// snapshot and later log entries. The saved snapshot, the kit and the newest state copy contain the final state.
func (v Version) UnpackKilled(t testing.TB) string {
	t.Helper()

	return unpackEmbedded(t, string(v)+"-killed.tar.zst")
}

func unpackEmbedded(t testing.TB, name string) string {
	t.Helper()

	root := t.TempDir()
	if err := unpack(root, readEmbedded(t, name)); err != nil {
		t.Fatalf("unpack %s: %v", name, err)
	}

	return root
}

func readEmbedded(t testing.TB, name string) []byte {
	t.Helper()

	data, err := files.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}

	return data
}

func unpack(root string, archive []byte) error {
	decoder, err := zstd.NewReader(bytes.NewReader(archive))
	if err != nil {
		return err
	}
	defer decoder.Close()

	var headers []*tar.Header
	for r := tar.NewReader(decoder); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return setTimes(root, headers)
		}
		if err != nil {
			return err
		}
		if err := writeEntry(root, h, r); err != nil {
			return err
		}
		if h.Typeflag != tar.TypeSymlink {
			headers = append(headers, h)
		}
	}
}

func writeEntry(root string, h *tar.Header, content io.Reader) error {
	path := filepath.Join(root, h.Name)
	switch h.Typeflag {
	case tar.TypeDir:
		return os.MkdirAll(path, h.FileInfo().Mode().Perm())
	case tar.TypeLink:
		return os.Link(filepath.Join(root, h.Linkname), path)
	case tar.TypeSymlink:
		return os.Symlink(h.Linkname, path)
	}

	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, h.FileInfo().Mode().Perm())
	if err != nil {
		return err
	}

	return errors.Join(writeSparse(f, content), f.Truncate(h.Size), f.Close())
}

// writeSparse leaves holes for blocks of zeros: the logs of the managers are
// 64 MiB each and nearly empty.
func writeSparse(f *os.File, content io.Reader) error {
	block, zeros := make([]byte, 64<<10), make([]byte, 64<<10)
	for at := int64(0); ; {
		n, err := io.ReadFull(content, block)
		if !bytes.Equal(block[:n], zeros[:n]) {
			if _, err := f.WriteAt(block[:n], at); err != nil {
				return err
			}
		}

		at += int64(n)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// setTimes sets the modification times. It runs last, since writing into a directory changes its
// time.
func setTimes(root string, headers []*tar.Header) error {
	for _, h := range headers {
		if err := os.Chtimes(filepath.Join(root, h.Name), h.ModTime, h.ModTime); err != nil {
			return err
		}
	}

	return nil
}
