package config

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"bcm/agent/storage/backend"
	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// bucketFindings is the result of a check of a bucket that can be used.
type bucketFindings struct {
	Address  string          `json:"address"`
	Features []bucketFeature `json:"features"`

	notes []string
}

type bucketFeature struct {
	Name      string `json:"name"`
	Available bool   `json:"available"`

	label string
}

// checkStorageDir returns an error if storage.bucket was added to a storage with data, or removed.
func (c Config) checkStorageDir() error {
	dir := cmp.Or(c.Storage.Dir, filepath.Join(c.DataDir, "storage"))
	if c.Storage.Bucket.Enabled() {
		return backend.CheckDirForBucket(dir, c.Name)
	}

	return backend.CheckDirForDisk(dir)
}

// checkBucket tries the bucket. It returns nil if none is configured. Its error is one of usage,
// unless the bucket may work later without a change.
func (c Config) checkBucket(ctx context.Context, manager bool) (*bucketFindings, error) {
	if !c.Storage.Bucket.Enabled() {
		return nil, nil
	}

	settings, err := c.Storage.Bucket.ClientConfig()
	if err != nil {
		return nil, usage.Errorf("%v", err)
	}

	client, err := s3.New(settings)
	if err != nil {
		return nil, usage.Errorf("storage.bucket: %v", err)
	}
	defer client.Close()

	options := c.Storage.Bucket.CheckOptions()
	options.TryLargeUpload = true

	result := check.Run(ctx, client, options)

	switch {
	case result.Has(check.Unavailable):
		return nil, fmt.Errorf("storage.bucket: %w", result.Err())
	case result.Err() != nil:
		return nil, usage.Errorf("storage.bucket: %v", result.Err())
	}

	location, can := client.Location(), result.Capabilities

	found := &bucketFindings{
		Address: strings.Join([]string{location.Endpoint, location.Name, location.Prefix}, "/"),
		Features: []bucketFeature{
			{"read_write", true, "list, read and store objects"},
			{"delete", can.DeleteVersions, "delete objects"},
			{"versions", can.Versions, "keep versions"},
			{"object_lock", can.ObjectLock, "object lock"},
			{"sha256", can.SHA256, "verify uploads by SHA-256 (otherwise MD5)"},
			{"conditional_create", can.ConditionalCreate, "refuse to overwrite (If-None-Match)"},
			{"conditional_replace", can.ConditionalReplace, "replace only a known version (If-Match)"},
		},
		notes: append(result.Notes, c.bucketNotes(manager)...),
	}
	if settings.ReadOnly { // the other features can only be found by writing
		found.Features = []bucketFeature{{"list", true, "list objects"}}
	}

	return found, nil
}

// bucketNotes returns the remarks that need no request.
func (c Config) bucketNotes(manager bool) (notes []string) {
	lacksRole := len(c.Roles) > 0 && !slices.Contains(c.Roles, fsm.RoleStorage)
	if manager || lacksRole {
		notes = append(notes, "this node doesn't use storage.bucket: only an agent with the role "+
			fsm.RoleStorage+" does")
	}

	path := cmp.Or(c.Storage.Bucket.SecretKeyFile, c.Storage.Bucket.CredentialsFile)

	info, err := os.Stat(path)
	if err == nil && info.Mode().Perm()&0o004 != 0 {
		notes = append(notes, "every user can read "+path+"; give it to the group bcm, with the mode 640")
	}

	return notes
}

// print prints nothing if f is nil.
func (f *bucketFindings) print(out io.Writer) error {
	if f == nil {
		return nil
	}

	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "\nthe bucket %s works:\n", f.Address)

	for _, feature := range f.Features {
		answer := "no"
		if feature.Available {
			answer = "yes"
		}

		fmt.Fprintf(w, "  %s\t%s\n", feature.label, answer)
	}

	fmt.Fprintln(w)

	return w.Flush()
}

// BucketState is a bucket's settings with the content of its ca_file. Two states differ if a running
// storage needs a restart to use the second.
type BucketState struct {
	settings Bucket
	ca       string
}

// State reads the bucket's files, if there is a bucket.
func (b Bucket) State() (BucketState, error) {
	if !b.Enabled() {
		return BucketState{}, nil
	}

	settings, err := b.ClientConfig()

	return BucketState{settings: b, ca: string(settings.CA)}, err
}
