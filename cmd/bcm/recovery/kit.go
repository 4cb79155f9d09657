package recovery

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/agent/statecopy"
	"bcm/agent/storage/disk"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/internal/filename"
	"bcm/pki/kit"
)

// recoverFromKit rebuilds a manager from a recovery kit or a copy of the state.
func recoverFromKit(cmd *cobra.Command, c config.Config, f recoverFlags, name string) error {
	switch {
	case f.kit.sources() == 0 && f.kit.asOf != "":
		return usage.Errorf("--as-of needs --storage-dir DIR or --storage-config FILE")
	case f.kit.sources() == 0:
		return usage.Errorf("--passphrase-file needs --kit FILE, --storage-dir DIR or --storage-config FILE")
	case f.kit.sources() > 1, f.snapshot != "", f.secrets != "":
		return usage.Errorf("give one of --kit, --storage-dir, --storage-config, or --snapshot with --secrets")
	}

	if err := checkNoNodeFiles(c.DataDir); err != nil { // fails before asking for the passphrase
		return err
	}

	k, err := f.kit.open(cmd)
	if err != nil {
		return err
	}
	defer k.close()

	from, err := k.source()
	if err != nil {
		return err
	}

	printKit(cmd.OutOrStdout(), k)
	return rebuildManager(cmd, c, from, name)
}

// openedKit is a decrypted recovery kit.
type openedKit struct {
	kit.Contents
	state io.ReadCloser
	file  io.Closer
}

// close closes the kit's file.
func (k *openedKit) close() {
	k.state.Close()
	k.file.Close()
}

// source returns what a manager is rebuilt from.
func (k *openedKit) source() (rebuildSource, error) {
	s, err := datadir.DecodeSecrets(k.Secrets)
	if err != nil {
		return rebuildSource{}, fmt.Errorf("the secrets in the recovery kit: %w", err)
	}

	return rebuildSource{
		Snapshot: k.state,
		Digest:   k.Digest,
		Secrets:  s,
	}, nil
}

// unlocker returns the key of a kit.
type unlocker func(kit.Lock) (*kit.Key, error)

// openKit opens a recovery kit, or a copy of the state from a storage.
func openKit(path string, unlock unlocker) (*openedKit, error) {
	f, err := disk.OpenFile(path)
	if err != nil {
		return nil, err
	}

	return readKit(path, f, unlock)
}

// readKit decrypts a kit, which then owns f. Errors begin with name.
func readKit(name string, f io.ReadCloser, unlock unlocker) (*openedKit, error) {
	k := &openedKit{file: f}
	locked, err := kit.Read(f)
	if err == nil {
		var key *kit.Key
		if key, err = unlock(locked.Lock); err == nil {
			k.Contents, k.state, err = locked.Open(key)
		}
	}

	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), f.Close())
	}

	return k, nil
}

// passphraseUnlocker returns a function that unlocks kits with a passphrase, which it asks for
// once. It tries each key only once, because that takes a second.
func passphraseUnlocker(cmd *cobra.Command, file string) unlocker {
	passphrase, keys := "", make(map[string]*kit.Key)
	foreign := make(map[string]bool) // the encrypted keys that the passphrase doesn't open

	return func(l kit.Lock) (*kit.Key, error) {
		if key := keys[l.Recipient]; key != nil {
			return l.WithSecret(key.Secret())
		}
		if foreign[string(l.Identity)] {
			return nil, kit.ErrPassphrase
		}

		if passphrase == "" {
			var err error
			if passphrase, err = command.New().Password(cmd, file, "Passphrase: ", false); err != nil {
				return nil, err
			}
		}

		key, err := l.Open(passphrase)
		if err == nil {
			keys[l.Recipient] = key
		}

		foreign[string(l.Identity)] = errors.Is(err, kit.ErrPassphrase)

		return key, err
	}
}

// copiesIn lists the copies of the state below a directory, oldest first. dir may be the
// directory of a storage, of its agent, or one with copied files.
func copiesIn(dir string) (paths []string, err error) {
	if _, err := os.Stat(dir); err != nil {
		return nil, err
	}

	blobs := filepath.Join("blobs", fsm.StateNamespace)
	for _, below := range []string{filepath.Join("storage", blobs), blobs, fsm.StateNamespace, ""} {
		for _, shard := range []string{"??", ""} {
			found, err := filename.Glob(dir, filepath.Join(below, shard, "*"+statecopy.Suffix))
			if err != nil {
				return nil, fmt.Errorf("%w; that folder may have the newest copy of the state: "+
					"run this command as root, or name one copy with --kit FILE", err)
			}
			paths = append(paths, found...)
		}
	}

	slices.SortFunc(paths, func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) })
	return paths, nil
}

// newestCopy opens the newest intact copy of the state below a directory. It reports
// damaged copies and skips them.
func newestCopy(dir string, asOf time.Time, unlock unlocker, warnings io.Writer) (*openedKit, error) {
	paths, err := copiesIn(dir)
	if err != nil {
		return nil, err
	}

	paths = slices.DeleteFunc(paths, func(path string) bool {
		copied, _ := statecopy.CreationTime(filepath.Base(path))
		return isAfter(copied, asOf)
	})
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no copy of the cluster's state%s: give the directory of a storage "+
			"(storage.dir, or storage in the data directory of its agent), the configuration of a storage "+
			"in a bucket with --storage-config FILE, or a recovery kit with --kit FILE", dir, describeAsOf(asOf))
	}

	// Copies from a clock that was ahead are older than their names say, so they are tried last.
	future := slices.IndexFunc(paths, func(path string) bool {
		copied, _ := statecopy.CreationTime(filepath.Base(path))
		return time.Until(copied) > fsm.MaxClockSkew
	})
	if future > 0 {
		fmt.Fprintf(warnings, "%s and later copies are dated after this host's clock, so they are tried last; "+
			"set the clock if it is wrong\n", filepath.Base(paths[future]))
		paths = slices.Concat(paths[future:], paths[:future])
	}

	for _, path := range slices.Backward(paths) {
		k, err := openVerified(path, unlock)
		if err == nil {
			return k, nil
		}
		if errors.Is(err, kit.ErrPassphrase) {
			return nil, fmt.Errorf("%w; older copies may have an older passphrase: "+
				"open one with bcm manager recover --kit FILE", err)
		}
		if !isDamage(err) {
			return nil, err
		}

		warnOfSkippedCopy(warnings, err)
	}

	return nil, fmt.Errorf("all copies of the state in %s are damaged; try another storage", dir)
}

// isDamage reports whether an error says that a file is not an intact kit.
func isDamage(err error) bool {
	return errors.Is(err, kit.ErrDamaged) || errors.Is(err, kit.ErrNoKit) || errors.Is(err, kit.ErrKey)
}

// warnOfSkippedCopy removes control characters, because others may have chosen the copy's name.
func warnOfSkippedCopy(w io.Writer, err error) {
	fmt.Fprintln(w, "WARNING: skipping a copy:", format.Line(err.Error()))
}

// openVerified is like openKit, but reads the kit to its end first: damage is found before
// anything is written.
func openVerified(path string, unlock unlocker) (*openedKit, error) {
	f, err := disk.OpenFile(path)
	if err != nil {
		return nil, err
	}
	if _, err := verifyKit(path, f, unlock); err != nil {
		return nil, err
	}

	return openKit(path, unlock)
}

// verifyKit reads a kit to its end, closes f, and returns the contents without the state.
func verifyKit(name string, f io.ReadCloser, unlock unlocker) (kit.Contents, error) {
	k, err := readKit(name, f, unlock)
	if err != nil {
		return kit.Contents{}, err
	}
	defer k.close()

	if _, err := io.Copy(io.Discard, k.state); err != nil {
		return kit.Contents{}, fmt.Errorf("%s: %w", name, err)
	}

	return k.Contents, nil
}

// printKit prints what the cluster is recovered from.
func printKit(w io.Writer, k *openedKit) {
	fmt.Fprintf(w, "Recovering cluster %s from its state of %s.\n", k.Cluster, k.CreatedAt.Format(time.DateTime+" MST"))
}
