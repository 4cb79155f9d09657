package recovery

import (
	"time"

	"github.com/spf13/cobra"

	"bcm/agent/storage/bucket/s3"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
)

// kitFlags select a source for a recovery that is encrypted with a passphrase.
type kitFlags struct {
	file, storageDir, storageConfig string
	asOf                            string
	passphraseFile                  string
}

func (f *kitFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.file, "kit", "",
		"recovery kit, from bcm operator recovery-kit, or one copy of the state from a storage")
	flags.StringVar(&f.storageDir, "storage-dir", "",
		"directory of a storage, or of copies from it; the newest copy of the state is used")
	flags.StringVar(&f.storageConfig, "storage-config", "",
		"configuration file of a storage in a bucket; the newest copy of the state there is used")
	flags.StringVar(&f.asOf, "as-of", "",
		"use a storage's newest copy at this time: RFC 3339, 2026-01-31, or an age such as 24h or 7d")
	flags.StringVar(&f.passphraseFile, "passphrase-file", "",
		`file with the passphrase in its first line; "-" for standard input`)
}

func (f *kitFlags) isSet() bool { return *f != kitFlags{} }

// sources returns how many of the flags that name a source are set.
func (f *kitFlags) sources() (count int) {
	for _, value := range []string{f.file, f.storageDir, f.storageConfig} {
		if value != "" {
			count++
		}
	}

	return count
}

// open decrypts the recovery kit, or the newest copy of the state, that the flags name.
func (f *kitFlags) open(cmd *cobra.Command) (*openedKit, error) {
	asOf, err := f.parseAsOf()
	if err != nil {
		return nil, err
	}

	unlock := passphraseUnlocker(cmd, f.passphraseFile)

	switch {
	case f.file != "":
		return openVerified(f.file, unlock)
	case f.storageDir != "":
		return newestCopy(f.storageDir, asOf, unlock, cmd.ErrOrStderr())
	}

	bucket, err := config.ReadBucket(f.storageConfig)
	if err != nil {
		return nil, usage.Errorf("--storage-config: %v", err)
	}

	client, err := s3.New(bucket)
	if err != nil {
		return nil, usage.Errorf("--storage-config: storage.bucket.%v", err)
	}
	defer client.Close()

	search := bucketSearch{
		client:   client,
		asOf:     asOf,
		unlock:   unlock,
		warnings: cmd.ErrOrStderr(),
	}

	return search.newestCopy(cmd.Context())
}

// parseAsOf returns the time of the flag --as-of, or zero without it.
func (f *kitFlags) parseAsOf() (time.Time, error) {
	switch {
	case f.asOf == "":
		return time.Time{}, nil
	case f.file != "":
		return time.Time{}, usage.Errorf("--as-of chooses among the copies on a storage, " +
			"but a recovery kit has only one state; leave it out")
	}

	text, err := usage.PastTime(time.Now(), "as-of", f.asOf)
	if err != nil {
		return time.Time{}, err
	}

	return time.Parse(time.RFC3339, text)
}

// isAfter reports whether a copy is too new for the time of --as-of.
func isAfter(copied, asOf time.Time) bool { return !asOf.IsZero() && copied.After(asOf) }

// describeAsOf returns the words that name the time of --as-of in a message.
func describeAsOf(asOf time.Time) string {
	if asOf.IsZero() {
		return ""
	}

	return " from before " + asOf.Format(time.RFC3339)
}
