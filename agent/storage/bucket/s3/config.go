package s3

import (
	"context"
	"time"

	"bcm/fsm"
)

// Config says where a bucket is and how to use it.
type Config struct {
	Endpoint  string // such as https://s3.eu-central-1.amazonaws.com
	Bucket    string
	Prefix    string // all object keys are relative to it; see [CleanPrefix]
	Region    string // if it is empty, the client takes it from the endpoint or from the server's answers
	AccessKey string
	SecretKey Secret
	KeySource KeySource // of keys that may change; nil if they don't
	CA        []byte    // PEM certificates to trust besides the system's
	AllowHTTP bool
	ReadOnly  bool // the client refuses all requests that would change the bucket

	VirtualHost bool   // the bucket's name is always part of the host name, not of the path
	Encryption  string // the kind of encryption that uploads ask the server for; empty for the bucket's default
	KMSKey      string // for the encryption "aws:kms"; empty for the account's default

	MaxRequests  float64 // a second; 0 for no limit
	UploadRate   int64   // bytes a second; 0 for no limit
	DownloadRate int64   // bytes a second; 0 for no limit

	Patience Patience

	// OnUse is called for every attempt, from many goroutines, with the account of [WithAccount].
	OnUse func(account string, use fsm.BucketUse)
	// OnNoBucket is called whenever the server answers that the bucket doesn't exist.
	OnNoBucket func()
}

// Secret is a credential that is hidden when it is printed or encoded.
type Secret string

const hidden = "(hidden)"

// String hides the secret.
func (Secret) String() string { return hidden }

// GoString hides the secret.
func (Secret) GoString() string { return hidden }

// MarshalText hides the secret.
func (Secret) MarshalText() ([]byte, error) { return []byte(hidden), nil }

// Patience says how long a call waits for a bucket with problems. Zero fields keep their defaults.
type Patience struct {
	// RetryFor is how long after its first failure a call tries again: 15 minutes by default, and
	// not at all if it is [NoRetry].
	RetryFor time.Duration
	// Stall is how long an attempt may go without progress: one minute by default.
	Stall time.Duration
}

// NoRetry is the value of [Patience.RetryFor] for a single attempt.
const NoRetry time.Duration = -1

const (
	defaultRetryFor = 15 * time.Minute
	defaultStall    = time.Minute
)

type (
	accountKey  struct{}
	patienceKey struct{}
)

// WithAccount returns a context whose requests are charged to an account, such as a namespace; see
// [Config.OnUse]. Other requests are charged to the account "".
func WithAccount(ctx context.Context, account string) context.Context {
	return context.WithValue(ctx, accountKey{}, account)
}

// WithPatience returns a context whose calls use patience instead of [Config.Patience].
func WithPatience(ctx context.Context, patience Patience) context.Context {
	return context.WithValue(ctx, patienceKey{}, patience)
}
