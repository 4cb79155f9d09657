package disk

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	"bcm/agent"
	"bcm/agent/storage/backend"
)

// formatPrefix begins the format file and is followed by the version of the store. Without the
// file the version is 1.
const (
	formatPrefix  = "bcm-storage "
	formatVersion = 1
)

// errNewerVersion is wrapped when something was written by a newer version of bcm.
var errNewerVersion = errors.New("was written by a newer version of bcm")

// checkFormat refuses a store of a newer version, and creates the format file if it is missing or garbled.
func checkFormat(dir string) error {
	if err := backend.CheckDirForDisk(dir); err != nil {
		return err
	}

	path := filepath.Join(dir, "format")
	data, err := os.ReadFile(path)
	if ignoreMissing(err) != nil {
		return fmt.Errorf("storage: %w", err)
	}

	first, _, _ := strings.Cut(string(data), "\n")
	if version, ok := strings.CutPrefix(first, formatPrefix); ok {
		return checkVersion(path, version, formatVersion)
	}
	if err == nil && strings.Trim(first, "\x00") != "" && utf8.Valid(data) {
		return fmt.Errorf("storage: %s does not contain the version of the store; it should read %q",
			path, formatPrefix+strconv.Itoa(formatVersion))
	}

	return agent.WriteFile(path, fmt.Appendf(nil, "%s%d\n", formatPrefix, formatVersion), 0o600)
}

// checkVersion refuses a version that this program doesn't know.
func checkVersion(path, version string, known int) error {
	n, err := strconv.Atoi(strings.TrimSpace(version))
	if err != nil || n < 1 {
		return fmt.Errorf("storage: %s: %q is not a version", path, version)
	}

	if n > known {
		return fmt.Errorf(
			"storage: %s %w (version %d, this program supports up to %d); "+
				"install that version of bcm. Nothing was changed",
			path, errNewerVersion, n, known)
	}

	return nil
}
