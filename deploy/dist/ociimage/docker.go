package main

import (
	"encoding/json"
	"path"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// writeDockerManifest lists the images for "docker load", which reads no OCI index in older versions and can't
// choose an architecture. So each image has its architecture as a tag, and the first one is also the latest.
func writeDockerManifest(dir layout.Path, index v1.ImageIndex) error {
	images, err := index.IndexManifest()
	if err != nil {
		return err
	}

	file := func(d v1.Descriptor) string { return path.Join("blobs", d.Digest.Algorithm, d.Digest.Hex) }

	var all tarball.Manifest
	for _, entry := range images.Manifests {
		image, err := index.Image(entry.Digest)
		if err != nil {
			return err
		}

		parts, err := image.Manifest()
		if err != nil {
			return err
		}

		all = append(all, tarball.Descriptor{
			Config:   file(parts.Config),
			Layers:   []string{file(parts.Layers[0])},
			RepoTags: []string{"localhost/bcm:" + entry.Platform.Architecture},
		})
	}

	all[0].RepoTags = append(all[0].RepoTags, "localhost/bcm:latest")
	data, err := json.Marshal(all)
	if err != nil {
		return err
	}

	return dir.WriteFile("manifest.json", data, 0o644)
}
