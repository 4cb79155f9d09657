package folders

import (
	"bytes"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// Users who may restore one client must not find a way into the grid in its backups. Reading all files for that
// would take too long, so name and size select a few. Their content decides, which also works in snapshots and copies.

const (
	maxSecretFileBytes = 256 << 10
	secretLength       = 152
)

// secretText matches a lasting join token, the cluster's key in the files of a manager, and the session that
// bcm login stores.
var secretText = regexp.MustCompile(`bcm1-[am]s-[a-z2-7]{26}-[a-z2-7]{52}-[0-9a-f]{64}|` +
	`"cluster_key":\s*"[^"]{44}",[^{}]*"gossip_keys"|` +
	`"user":\s*".*",\s*"token":\s*"bcms_[a-z2-7]{52}"`)

// secretNames has parts of the names of files in which people and programs keep secrets.
var secretNames = []string{
	"bcm", "agent.y", "manager.y", "compose.", "config.v2.json", "secret", "charter.", ".env", "_history",
	"session.json",
}

// secretBeside has the files whose content proves nothing, each with a test for its open directory.
var secretBeside = map[string]func(dir int) bool{
	"admin-password": func(dir int) bool { return hasSecretText(dir, "manager.secret") },
	"key.pem":        func(dir int) bool { return IsOwnData(dir, "..") },
}

// configuredNames has the names of this process's configuration files as keys.
var configuredNames sync.Map

// ExpectSecretIn adds a file's name to those that [MayHoldSecret] selects.
func ExpectSecretIn(path string) {
	configuredNames.Store(filepath.Base(path), true)
	if target, err := filepath.EvalSymlinks(path); err == nil {
		configuredNames.Store(filepath.Base(target), true)
	}
}

// MayHoldSecret reports whether a regular file in a folder is worth a call of [HoldsSecret].
func MayHoldSecret(folder, name string, size int64) bool {
	if size == 0 || size > maxSecretFileBytes {
		return false
	}

	for _, part := range secretNames {
		if strings.Contains(name, part) { // also in the copies that editors leave
			return true
		}
	}

	_, configured := configuredNames.Load(name)
	return configured || secretBeside[name] != nil || strings.HasPrefix(filepath.Base(folder), "bcm") ||
		fitsSecret(size) || fitsSecret(size/2) // in UTF-16
}

// fitsSecret reports whether a text is as long as a secret, perhaps with a byte-order mark and ends of lines.
func fitsSecret(length int64) bool { return length >= secretLength && length <= secretLength+8 }

// HoldsSecret reports whether a file of an open directory has a lasting secret of a grid, or a session.
func HoldsSecret(dir int, name string) bool {
	beside := secretBeside[name]
	return beside != nil && beside(dir) || hasSecretText(dir, name)
}

func hasSecretText(dir int, name string) bool {
	text := bytes.ReplaceAll(readHead(dir, name), []byte{0}, nil) // UTF-16 has a zero beside each letter

	for _, mark := range []string{"bcm1-", "cluster_key", "bcms_"} { // much faster than the expression
		if bytes.Contains(text, []byte(mark)) {
			return secretText.Match(text)
		}
	}

	return false
}

// readHead returns the beginning of a regular file, or nil.
func readHead(dir int, name string) []byte {
	var st unix.Stat_t
	if unix.Fstatat(dir, name, &st, unix.AT_SYMLINK_NOFOLLOW) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return nil
	}

	fd, err := unix.Openat(dir, name, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = unix.Close(fd) }() // it was only read from

	head := make([]byte, min(st.Size, maxSecretFileBytes))
	_, _ = unix.Read(fd, head) // zeros are no secret

	return head
}
