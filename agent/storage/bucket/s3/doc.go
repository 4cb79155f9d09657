// Package s3 is the client for one prefix of one S3 bucket. It retries, limits and counts its
// requests, and says what each error means. It uses only the configured keys and endpoint, and
// follows no redirects.
//
// Signatures, escaping and the rules for addresses come from minio-go. Its Client isn't used: it
// hides the pages of a listing, which must be checked and retried one by one, and it replaces
// Amazon's endpoints with others.
package s3
