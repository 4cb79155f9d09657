package config

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/agent/storage/bucket/check"
	"bcm/agent/storage/bucket/s3"
	"bcm/fsm"
)

// Bucket makes a storage keep its blobs in an S3 bucket instead of on its disk.
type Bucket struct {
	Endpoint    string `yaml:"endpoint"`
	Name        string `yaml:"name"`
	Prefix      string `yaml:"prefix"`
	Region      string `yaml:"region"`
	VirtualHost bool   `yaml:"virtual_host"` // the bucket's name is part of the host name, not of the path

	// The keys come from one of three places.
	AccessKey       string `yaml:"access_key"`
	SecretKeyFile   string `yaml:"secret_key_file"`
	CredentialsFile string `yaml:"credentials_file"`
	MachineRole     bool   `yaml:"machine_role"`

	Encryption string `yaml:"encryption"` // by the server: AES256 or aws:kms
	KMSKey     string `yaml:"kms_key"`

	CAFile    string `yaml:"ca_file"` // CA of the server's certificate, in addition to the system's CAs
	AllowHTTP bool   `yaml:"allow_http"`
	ReadOnly  bool   `yaml:"read_only"` // serve restores, and leave the bucket to its owner

	Lock    string        `yaml:"lock"`     // compliance or governance; see LockMode
	LockFor time.Duration `yaml:"lock_for"` // see LockPeriod

	Capacity     int64   `yaml:"capacity"`      // bytes that the storage may use; 0 for no limit
	MaxRequests  float64 `yaml:"max_requests"`  // per second; 0 for no limit
	UploadRate   int64   `yaml:"upload_rate"`   // bytes per second; 0 for no limit
	DownloadRate int64   `yaml:"download_rate"` // bytes per second; 0 for no limit

	Prices Prices `yaml:"prices"`
}

// Prices are the provider's terms. They convert to [fsm.BucketPrices], which has the units.
type Prices struct {
	Currency        string        `yaml:"currency"`
	Storage         float64       `yaml:"storage"`
	Download        float64       `yaml:"download"`
	Writes          float64       `yaml:"writes"`
	Reads           float64       `yaml:"reads"`
	MinimumDuration time.Duration `yaml:"minimum_duration"`
}

const (
	day = 24 * time.Hour

	defaultLockFor = 30 * day
	minLockFor     = 5 * time.Second
	maxLockFor     = 3660 * day // ten years; nobody can take back a typing error
)

// Enabled reports whether the storage uses a bucket.
func (b Bucket) Enabled() bool { return b != Bucket{} }

// LockMode returns the mode of the blobs' locks.
func (b Bucket) LockMode() fsm.LockMode { return fsm.LockMode(strings.ToLower(b.Lock)) }

// LockPeriod returns how long a new or renewed lock lasts, or 0 without locks.
func (b Bucket) LockPeriod() time.Duration {
	if b.Lock == "" {
		return 0
	}

	return cmp.Or(b.LockFor, defaultLockFor)
}

// CheckOptions returns the options for a check of the bucket.
func (b Bucket) CheckOptions() check.Options {
	return check.Options{Lock: b.LockMode(), LockFor: b.LockPeriod()}
}

// ClientConfig reads the files of the keys and the CA, and returns the configuration of the bucket's client.
func (b Bucket) ClientConfig() (s3.Config, error) {
	var keys s3.Keys
	var keyErr error
	source := b.keySource()
	if !b.MachineRole { // its service may answer later
		keys, keyErr = source(false)
	}

	ca, caErr := readCA("storage.bucket.ca_file", b.CAFile)

	return s3.Config{
		Endpoint:     b.Endpoint,
		Bucket:       b.Name,
		Prefix:       b.Prefix,
		Region:       b.Region,
		VirtualHost:  b.VirtualHost,
		AccessKey:    keys.Access, // in case the file can't be read again
		SecretKey:    keys.Secret,
		KeySource:    source,
		Encryption:   b.Encryption,
		KMSKey:       b.KMSKey,
		CA:           ca,
		AllowHTTP:    b.AllowHTTP,
		ReadOnly:     b.ReadOnly,
		MaxRequests:  b.MaxRequests,
		UploadRate:   b.UploadRate,
		DownloadRate: b.DownloadRate,
	}, errors.Join(keyErr, caErr)
}

func (b Bucket) keySource() s3.KeySource {
	if b.MachineRole {
		return s3.MachineRole()
	}

	return func(bool) (s3.Keys, error) {
		if b.CredentialsFile != "" {
			return readCredentials(b.CredentialsFile)
		}

		secret, err := readSecretKey(b.SecretKeyFile, b.AccessKey)
		return s3.Keys{Access: b.AccessKey, Secret: secret}, err
	}
}

// bucketErrors collects the errors of the keys below storage.bucket.
type bucketErrors []error

func (e *bucketErrors) add(key string, err error) {
	if err != nil {
		*e = append(*e, fmt.Errorf("storage.bucket.%s: %w", key, err))
	}
}

func (e *bucketErrors) addIf(wrong bool, key, format string, args ...any) {
	if wrong {
		e.add(key, fmt.Errorf(format, args...))
	}
}

func (b Bucket) validate() error {
	if !b.Enabled() {
		return nil
	}

	var errs bucketErrors

	b.validateLocation(&errs)
	b.validateKeys(&errs)
	b.validateLock(&errs)
	b.validateNumbers(&errs)

	return errors.Join(errs...)
}

var (
	regionName    = regexp.MustCompile(`^[\w.-]{0,64}$`)
	accessKeyName = regexp.MustCompile(`^[!-~]*$`)
)

func (b Bucket) validateLocation(errs *bucketErrors) {
	endpoint, err := s3.ParseEndpoint(b.Endpoint, b.Name, b.AllowHTTP)
	errs.add("endpoint", err)

	if b.Name == "" {
		errs.add("name", errors.New("write the name of the bucket, which must exist at the provider"))
	} else {
		errs.add("name", s3.CheckBucketName(b.Name))
	}

	_, prefixErr := s3.CleanPrefix(b.Prefix)
	errs.add("prefix", prefixErr)

	if !regionName.MatchString(b.Region) {
		errs.add("region", fmt.Errorf("%q is not the code of a region, such as eu-central-1", b.Region))
	} else if err == nil && b.Region != "" {
		own := s3.RegionOf(endpoint)
		errs.addIf(own != "" && own != b.Region, "region",
			"is %s, but the endpoint is that of %s; correct one of them, or remove region", b.Region, own)
	}
}

func (b Bucket) validateKeys(errs *bucketErrors) {
	errs.addIf(!slices.Contains([]string{"", "AES256", "aws:kms"}, b.Encryption), "encryption",
		"%q is neither AES256 nor aws:kms; for the bucket's default, remove the line", b.Encryption)
	errs.addIf(b.KMSKey != "" && b.Encryption != "aws:kms", "kms_key", "needs encryption: aws:kms")

	if b.MachineRole || b.CredentialsFile != "" {
		hasOthers := b.AccessKey != "" || b.SecretKeyFile != ""
		errs.addIf(b.MachineRole && (hasOthers || b.CredentialsFile != ""), "machine_role",
			"gives the keys; remove access_key, secret_key_file and credentials_file")
		errs.addIf(!b.MachineRole && hasOthers, "credentials_file",
			"has the keys; remove access_key and secret_key_file")

		return
	}

	errs.addIf(b.AccessKey == "", "access_key", "write the ID of the key, or use credentials_file or machine_role")
	errs.addIf(!accessKeyName.MatchString(b.AccessKey), "access_key",
		"contains spaces or special characters; copy the ID of the key again")
	errs.addIf(b.SecretKeyFile == "", "secret_key_file", "write the path of a file that contains the secret key")
}

func (b Bucket) validateLock(errs *bucketErrors) {
	mode := b.LockMode()

	errs.addIf(mode != fsm.NoLock && mode != fsm.ComplianceLock && mode != fsm.GovernanceLock, "lock",
		"%q is neither compliance nor governance; for no lock, remove the line", b.Lock)
	errs.addIf(b.LockFor != 0 && mode == fsm.NoLock, "lock_for",
		"has no effect without lock; add lock: compliance or lock: governance, or remove lock_for")
	errs.addIf(b.LockFor != 0 && (b.LockFor < minLockFor || b.LockFor > maxLockFor), "lock_for",
		"must be between %v and %dd, such as 30d", minLockFor, maxLockFor/day)
}

const (
	minRate        = 1 << 10
	minRequestRate = 0.1
	maxCurrency    = 8 // bytes
)

func (b Bucket) validateNumbers(errs *bucketErrors) {
	const rateAdvice = "must be at least 1KiB a second, such as 10MB/s; 0 means no limit"

	isAmount := func(number float64) bool { return number >= 0 && !math.IsInf(number, 0) }

	errs.addIf(b.Capacity != 0 && b.Capacity < 1<<20, "capacity",
		"must be at least 1MiB; write it with its unit, such as 20TB; 0 means no limit")
	errs.addIf(b.UploadRate != 0 && b.UploadRate < minRate, "upload_rate", rateAdvice)
	errs.addIf(b.DownloadRate != 0 && b.DownloadRate < minRate, "download_rate", rateAdvice)
	errs.addIf(b.MaxRequests != 0 && !isAmount(b.MaxRequests-minRequestRate), "max_requests",
		"must be at least %v a second, such as 100; 0 means no limit", minRequestRate)

	prices := b.Prices
	for _, price := range []struct {
		key    string
		amount float64
	}{
		{"storage", prices.Storage},
		{"download", prices.Download},
		{"writes", prices.Writes},
		{"reads", prices.Reads},
	} {
		errs.addIf(!isAmount(price.amount), "prices."+price.key, "must be a number that is not negative")
	}

	errs.addIf(prices.MinimumDuration < 0, "prices.minimum_duration", "must not be negative")
	errs.addIf(len(prices.Currency) > maxCurrency, "prices.currency", "write a short code, such as USD or EUR")
}
