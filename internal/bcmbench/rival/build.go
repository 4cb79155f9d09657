package rival

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// buildTimeout is the time limit for building a program.
const buildTimeout = 15 * time.Minute

// Versions to build.
const (
	etcdVersion   = "v3.6.17"
	resticVersion = "v0.19.1"
)

// kopiaModule is the module of the backup engine, which also contains kopia's own program.
const kopiaModule = "github.com/kopia/kopia"

// BuildEtcd returns the path of etcd, and builds it if necessary.
func BuildEtcd(ctx context.Context) (string, error) {
	return build(ctx, "etcd", "go.etcd.io/etcd/server/v3", etcdVersion)
}

// BuildRestic returns the path of restic, and builds it if necessary.
func BuildRestic(ctx context.Context) (string, error) {
	return build(ctx, "restic", "github.com/restic/restic/cmd/restic", resticVersion)
}

// BuildKopia returns the path of kopia's own program in the version that bcm contains, and builds
// it if necessary.
func BuildKopia(ctx context.Context, bcm string) (string, error) {
	version, err := linkedVersion(bcm, kopiaModule)
	if err != nil {
		return "", err
	}
	return build(ctx, "kopia", kopiaModule, version)
}

// linkedVersion returns the version of a module that a program was built with.
func linkedVersion(program, module string) (string, error) {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		return "", err
	}

	for _, m := range info.Deps {
		if m.Path == module {
			return m.Version, nil
		}
	}

	return "", fmt.Errorf("%s was built without %s", program, module)
}

// build returns the path of a program. It builds it from the Go module proxy unless an earlier
// run has done so.
func build(ctx context.Context, name, source, version string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}

	binary := filepath.Join(cache, "bcmbench", name+"-"+version)
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}

	dir, err := os.MkdirTemp("", "bcmbench-"+name+"-")
	if err != nil {
		return "", err
	}
	defer func() {
		if err := os.RemoveAll(dir); err != nil {
			fmt.Fprintf(os.Stderr, "the sources of %s were not deleted: %v\n", name, err)
		}
	}()

	fmt.Fprintf(os.Stderr, "building %s %s, which takes some minutes …\n", name, version)
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()

	for _, args := range [][]string{
		{"mod", "init", name},
		{"get", source + "@" + version},
		{"build", "-trimpath", "-o", name, source},
	} {
		cmd := exec.CommandContext(ctx, "go", args...)
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-mod=mod", "GOWORK=off")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%s could not be built: go %s: %w\n%s",
				name, strings.Join(args, " "), err, bytes.TrimSpace(out))
		}
	}

	if err := os.MkdirAll(filepath.Dir(binary), 0o755); err != nil {
		return "", err
	}

	built, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return "", err
	}

	// Write to another name first, so that an interrupted run leaves no incomplete binary.
	return binary, errors.Join(os.WriteFile(binary+".new", built, 0o755), os.Rename(binary+".new", binary))
}

// VersionOf returns what a program prints with the flag for its version.
func VersionOf(ctx context.Context, binary, flag string) string {
	out, err := exec.CommandContext(ctx, binary, flag).Output()
	if err != nil {
		return binary + " did not report its version: " + err.Error()
	}
	return strings.TrimSpace(string(out))
}
