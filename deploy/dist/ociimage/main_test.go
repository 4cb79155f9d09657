package main

import (
	"archive/tar"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

// The image contains the program of each architecture, completely.
func TestImage(t *testing.T) {
	dir := t.TempDir()
	programs := map[string]string{"amd64": "the program for amd64", "arm64": "the program for arm64"}
	var args []string
	for arch, text := range programs {
		path := filepath.Join(dir, arch)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		args = append(args, arch+"="+path)
	}
	if err := writeIndex(filepath.Join(dir, "image"), "v1.0", args); err != nil {
		t.Fatal(err)
	}
	top, err := layout.ImageIndexFromPath(filepath.Join(dir, "image"))
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := top.IndexManifest()
	if err != nil || len(manifest.Manifests) != 1 {
		t.Fatalf("the layout has %+v: %v", manifest, err)
	}
	index, err := top.ImageIndex(manifest.Manifests[0].Digest)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(index); err != nil {
		t.Fatal(err)
	}
	if manifest, err = index.IndexManifest(); err != nil || len(manifest.Manifests) != len(programs) {
		t.Fatalf("the index has %+v: %v", manifest, err)
	}
	for _, m := range manifest.Manifests {
		image, err := index.Image(m.Digest)
		if err != nil {
			t.Fatal(err)
		}
		config, err := image.ConfigFile()
		if err != nil {
			t.Fatal(err)
		}
		if got, want := config.Config.User, "65532:65532"; got != want {
			t.Errorf("got the user %q, want %q", got, want)
		}
		layers, err := image.Layers()
		if err != nil || len(layers) != 1 {
			t.Fatalf("%d layers: %v", len(layers), err)
		}
		files, err := layers[0].Uncompressed()
		if err != nil {
			t.Fatal(err)
		}
		if got, want := contents(t, files)["usr/bin/bcm"], programs[m.Platform.Architecture]; got != want {
			t.Errorf("%s: the program is %q, not %q", m.Platform.Architecture, got, want)
		}
	}
}

// contents returns the files of a tar archive.
func contents(t *testing.T, archive io.ReadCloser) map[string]string {
	t.Helper()
	defer archive.Close()
	files := make(map[string]string)
	for r := tar.NewReader(archive); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		files[h.Name] = string(data)
	}
}
