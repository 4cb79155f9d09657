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
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/fsm"
	"bcm/kit"
)

// kitFlags select a source for a recovery that is encrypted with a passphrase.
type kitFlags struct{ file, storageDir, passphraseFile string }

func (f *kitFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.file, "kit", "",
		"recovery kit, from bcm operator recovery-kit, or one copy of the state from a storage")
	flags.StringVar(&f.storageDir, "storage-dir", "",
		"directory of a storage, or of copies from it; the newest copy of the state is used")
	flags.StringVar(&f.passphraseFile, "passphrase-file", "",
		`file with the passphrase in its first line; "-" for standard input`)
}

func (f *kitFlags) isSet() bool { return f.file != "" || f.storageDir != "" || f.passphraseFile != "" }

// open decrypts the recovery kit, or the newest copy of the state, that the flags name.
func (f *kitFlags) open(cmd *cobra.Command) (*openedKit, error) {
	unlock := passphraseUnlocker(cmd, f.passphraseFile)
	if f.file != "" {
		return openVerified(f.file, unlock)
	}

	return newestCopy(f.storageDir, unlock, cmd.ErrOrStderr())
}

// recoverFromKit rebuilds a manager from a recovery kit or a copy of the state.
func recoverFromKit(cmd *cobra.Command, c config.Config, f recoverFlags, name string) error {
	switch {
	case f.kit.file == "" && f.kit.storageDir == "":
		return usage.Errorf("--passphrase-file needs --kit FILE or --storage-dir DIR")
	case f.kit.file != "" && f.kit.storageDir != "", f.snapshot != "", f.secrets != "":
		return usage.Errorf("give one of --kit, --storage-dir, or --snapshot with --secrets")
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

// openKit opens a recovery kit, or a copy of the state from a storage. unlock returns its
// key.
func openKit(path string, unlock func(kit.Lock) (*kit.Key, error)) (*openedKit, error) {
	f, err := disk.OpenFile(path)
	if err != nil {
		return nil, err
	}

	k := &openedKit{file: f}
	locked, err := kit.Read(f)
	if err == nil {
		var key *kit.Key
		if key, err = unlock(locked.Lock); err == nil {
			k.Contents, k.state, err = locked.Open(key)
		}
	}

	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", path, err), f.Close())
	}

	return k, nil
}

// passphraseUnlocker returns a function that unlocks kits with a passphrase, which it asks for
// once.
func passphraseUnlocker(cmd *cobra.Command, file string) func(kit.Lock) (*kit.Key, error) {
	passphrase, keys := "", make(map[string]*kit.Key)
	return func(l kit.Lock) (*kit.Key, error) {
		if key := keys[l.Recipient]; key != nil {
			return l.WithSecret(key.Secret())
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
			found, err := filepath.Glob(filepath.Join(dir, below, shard, "*"+statecopy.Suffix))
			if err != nil {
				return nil, err
			}
			paths = append(paths, found...)
		}
	}

	slices.SortFunc(paths, func(a, b string) int { return strings.Compare(filepath.Base(a), filepath.Base(b)) })
	return paths, nil
}

// newestCopy opens the newest intact copy of the state below a directory. It reports
// damaged copies and skips them.
func newestCopy(dir string, unlock func(kit.Lock) (*kit.Key, error), warnings io.Writer) (*openedKit, error) {
	paths, err := copiesIn(dir)
	if err != nil {
		return nil, err
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s has no copy of the cluster's state: give the directory of a storage "+
			"(storage.dir, or storage in the data directory of its agent), or a recovery kit with --kit FILE", dir)
	}

	for _, path := range slices.Backward(paths) {
		k, err := openVerified(path, unlock)
		if err == nil {
			return k, nil
		}
		if errors.Is(err, kit.ErrPassphrase) {
			return nil, fmt.Errorf("%w; older copies may have an older passphrase: open one with --kit FILE", err)
		}
		if !errors.Is(err, kit.ErrDamaged) && !errors.Is(err, kit.ErrNoKit) && !errors.Is(err, kit.ErrKey) {
			return nil, err
		}

		fmt.Fprintf(warnings, "WARNING: skipping a copy: %v\n", err)
	}

	return nil, fmt.Errorf("all copies of the state in %s are damaged; try another storage", dir)
}

// openVerified is like openKit, but reads the kit to its end first: damage is found before
// anything is written.
func openVerified(path string, unlock func(kit.Lock) (*kit.Key, error)) (*openedKit, error) {
	k, err := openKit(path, unlock)
	if err != nil {
		return nil, err
	}

	_, err = io.Copy(io.Discard, k.state)
	k.close()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	return openKit(path, unlock)
}

// printKit prints what the cluster is recovered from.
func printKit(w io.Writer, k *openedKit) {
	fmt.Fprintf(w, "Recovering cluster %s from its state of %s.\n", k.Cluster, k.CreatedAt.Format(time.DateTime+" MST"))
}
