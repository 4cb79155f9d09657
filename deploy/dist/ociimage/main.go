package main

import (
	"archive/tar"
	"bytes"
	"encoding/pem"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"
)

func main() {
	version := flag.String("version", "unknown", "version of the program")
	out := flag.String("out", "", "directory to create")
	flag.Parse()
	if *out == "" || flag.NArg() == 0 {
		fmt.Fprintln(os.Stderr, "usage: ociimage -version VERSION -out DIR ARCH=PROGRAM...")
		os.Exit(2)
	}
	if err := writeIndex(*out, *version, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "ociimage:", err)
		os.Exit(1)
	}
}

// writeIndex writes an image index with an image for each program.
func writeIndex(out, version string, programs []string) error {
	created, err := buildTime()
	if err != nil {
		return err
	}
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, p := range programs {
		arch, path, ok := strings.Cut(p, "=")
		if !ok {
			return fmt.Errorf("%q must be ARCH=PROGRAM", p)
		}
		image, err := newImage(arch, path, version, created)
		if err != nil {
			return fmt.Errorf("the image for %s: %w", arch, err)
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add:        image,
			Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
	}
	dir, err := layout.Write(out, empty.Index)
	if err != nil {
		return err
	}
	if err := writeDockerManifest(dir, index); err != nil {
		return err
	}
	return dir.AppendIndex(index, layout.WithAnnotations(map[string]string{
		"org.opencontainers.image.ref.name": "latest",
		"io.containerd.image.name":          "localhost/bcm:latest", // the image's name in containerd
	}))
}

// buildTime returns the time of SOURCE_DATE_EPOCH, so that the same programs give the same image.
func buildTime() (time.Time, error) {
	text := os.Getenv("SOURCE_DATE_EPOCH")
	if text == "" {
		return time.Now(), nil
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("SOURCE_DATE_EPOCH: %w", err)
	}
	return time.Unix(seconds, 0).UTC(), nil
}

// userID is the ID of the user bcm in the image.
const userID = 65532

func newImage(arch, path, version string, created time.Time) (v1.Image, error) {
	files, err := fileSystem(path, created)
	if err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil }
	layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.ConfigFile(image, &v1.ConfigFile{
		Architecture: arch,
		OS:           "linux",
		Created:      v1.Time{Time: created},
		RootFS:       v1.RootFS{Type: "layers"},
		Config: v1.Config{
			User:       fmt.Sprintf("%d:%d", userID, userID), // with runAsNonRoot, Kubernetes refuses a name
			Entrypoint: []string{"/usr/bin/bcm"},
			Cmd:        []string{"--help"},
			WorkingDir: "/var/lib/bcm",
			Env:        []string{"PATH=/usr/bin", "HOME=/var/lib/bcm"},
			Volumes:    map[string]struct{}{"/var/lib/bcm": {}},
			ExposedPorts: map[string]struct{}{
				"7443/tcp": {},
				"7444/tcp": {},
				"7445/tcp": {},
				"7445/udp": {},
				"7446/tcp": {},
				"7449/tcp": {},
				"7449/udp": {},
			},
			Labels: map[string]string{
				"org.opencontainers.image.title":    "Backup Cluster Manager",
				"org.opencontainers.image.version":  version,
				"org.opencontainers.image.licenses": "Apache-2.0",
			},
		},
	})
	if err != nil {
		return nil, err
	}
	history := v1.History{Created: v1.Time{Time: created}, CreatedBy: "ociimage"}

	return mutate.Append(image, mutate.Addendum{Layer: layer, History: history})
}

// fileSystem returns a tar archive with the program and the few files that it needs.
func fileSystem(program string, created time.Time) ([]byte, error) {
	binary, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	w := tar.NewWriter(&out)
	var errs []error
	add := func(name string, mode int64, owner int, data []byte) {
		h := &tar.Header{
			Name:     name,
			Mode:     mode,
			Uid:      owner,
			Gid:      owner,
			Size:     int64(len(data)),
			ModTime:  created,
			Typeflag: tar.TypeReg,
		}
		if strings.HasSuffix(name, "/") {
			h.Typeflag = tar.TypeDir
		}
		errs = append(errs, w.WriteHeader(h))
		_, err := w.Write(data)
		errs = append(errs, err)
	}
	for _, dir := range []string{"etc/", "etc/ssl/", "etc/ssl/certs/", "usr/", "usr/bin/", "var/", "var/lib/"} {
		add(dir, 0o755, 0, nil)
	}
	add("tmp/", 0o1777, 0, nil)
	add("var/lib/bcm/", 0o700, userID, nil)

	const passwd = "root:x:0:0:root:/root:/sbin/nologin\nbcm:x:%d:%d:bcm:/var/lib/bcm:/sbin/nologin\n"
	add("etc/passwd", 0o644, 0, fmt.Appendf(nil, passwd, userID, userID))
	add("etc/group", 0o644, 0, fmt.Appendf(nil, "root:x:0:\nbcm:x:%d:\n", userID))
	add("etc/ssl/certs/ca-certificates.crt", 0o644, 0, authorities())
	add("usr/bin/bcm", 0o755, 0, binary)
	errs = append(errs, w.Close()) // completes the archive
	return out.Bytes(), errors.Join(errs...)
}

// authorities returns the certificates of public authorities, for ACME and other servers. A PEM
// file can't express that an authority is trusted with restrictions: these are left out.
func authorities() []byte {
	var out []byte
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate})...)
		}
	}
	return out
}
