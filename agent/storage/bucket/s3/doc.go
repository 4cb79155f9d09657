// Package s3 is the client for one prefix of one S3 bucket. It retries and throttles its requests, counts
// their cost, and classifies their errors. It uses only the configured access keys and endpoint, and follows
// no redirects.
//
// Signatures, escaping and the rules for addresses come from minio-go. Its Client isn't used: it
// hides the pages of a listing, which must be checked and retried one by one, and it replaces
// Amazon's endpoints with others.
package s3
