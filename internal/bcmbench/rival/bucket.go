package rival

import "bcm/internal/testenv/s3server"

// keyVariables returns the environment variables from which restic and kopia read the keys of a
// bucket. There are none if it is nil.
func keyVariables(bucket *s3server.Bucket) []string {
	if bucket == nil {
		return nil
	}

	return []string{"AWS_ACCESS_KEY_ID=" + bucket.AccessKey, "AWS_SECRET_ACCESS_KEY=" + bucket.SecretKey}
}
