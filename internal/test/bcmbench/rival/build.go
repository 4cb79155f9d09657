package rival

import (
	"bytes"
	"cmp"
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
const buildTimeout = 30 * time.Minute

// Versions to build.
const (
	etcdVersion   = "v3.7.5"
	resticVersion = "v0.18.1"
)

// kopiaModule is the module of the backup engine, which also contains kopia's own program.
const kopiaModule = "github.com/kopia/kopia"

// Build returns the path of etcd, restic or kopia, and builds it if necessary. bcm is the program
// to compare it with.
func Build(ctx context.Context, name, bcm string) (string, error) {
	switch name {
	case "etcd":
		return build(ctx, name, "go.etcd.io/etcd/server/v3", etcdVersion)
	case "restic":
		return build(ctx, name, "github.com/restic/restic/cmd/restic", resticVersion)
	case "kopia":
		return BuildKopia(ctx, bcm)
	}

	return "", fmt.Errorf("%s cannot be built; install it", name)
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
func build(ctx context.Context, name, source, version string) (_ string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}

	cache = filepath.Join(cache, "bcmbench")
	binary := filepath.Join(cache, name+"-"+version)
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}

	// Build in a folder of its own, so that an interrupted run leaves no incomplete binary.
	dir, err := os.MkdirTemp(cache, "building-")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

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
		// With the caller's flags, the packages that bcm uses too are compiled already.
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS="+os.Getenv("GOFLAGS")+" -mod=mod", "GOWORK=off")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%s could not be built: go %s: %w\n%s",
				name, strings.Join(args, " "), err, bytes.TrimSpace(out))
		}
	}

	return binary, os.Rename(filepath.Join(dir, name), binary)
}

// Version returns the line in which the program of that name reports its version.
func Version(ctx context.Context, name, binary string) string {
	flag := cmp.Or(map[string]string{"restic": "version", "nginx": "-v"}[name], "--version")
	out, err := exec.CommandContext(ctx, binary, flag).CombinedOutput()
	if err != nil {
		return binary + " did not report its version: " + err.Error()
	}

	line, _, _ := strings.Cut(string(out), "\n")
	return line
}
