package disk

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyHiddenProgramsStopARestore(t *testing.T) {
	kernelThread := t.TempDir()
	if err := os.WriteFile(filepath.Join(kernelThread, "cmdline"), nil, 0o444); err != nil {
		t.Fatal(err)
	}

	if err := checkNoneIsProgram([]string{initProcess, kernelThread}); err != nil {
		t.Errorf("got %v for the first process and a thread of the kernel, want no error", err)
	}

	err := checkNoneIsProgram([]string{initProcess, fmt.Sprint("/proc/", os.Getpid())})
	want := fmt.Sprintf("(process %d)", os.Getpid())
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v for a program, want an error with %q", err, want)
	}
}
