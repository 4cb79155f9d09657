package config

import (
	"fmt"

	"bcm/agent/storage/bucket/s3"
)

// ReadBucket returns the bucket that the configuration file of a storage names, with its keys.
// The environment is ignored, because it belongs to this host and the file to another.
func ReadBucket(path string) (s3.Config, error) {
	c := Default()
	if err := c.readFile(path); err != nil {
		return s3.Config{}, err
	}

	bucket := c.Storage.Bucket
	if !bucket.Enabled() {
		return s3.Config{}, fmt.Errorf("%s has no storage.bucket; give the configuration of a storage in a bucket, "+
			"or the directory of another storage with --storage-dir", path)
	}
	if err := bucket.validate(); err != nil {
		return s3.Config{}, err
	}

	return bucket.ClientConfig()
}
