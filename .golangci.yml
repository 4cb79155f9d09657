# A short list, each for a reason. make check also runs go vet and staticcheck, so their
# linters (govet, unused) would only repeat the work here. The arrows between packages are
# checked by a Go test (arrows_test.go), and so is the layout of lines (lines_test.go).
version: "2"
run:
  build-tags: [simulation]
linters:
  default: none
  enable:
    - bodyclose    # a response body left open leaks a connection
    - errcheck     # an error is handled or returned
    - errorlint    # errors are compared by errors.Is and errors.As, never by text or type
    - funlen       # counts statements, so that blank lines and a field a line cost nothing
    - gocheckcompilerdirectives
    - gocognit     # nesting and mixed conditions
    - ineffassign
    - lll
    - misspell
    - nakedret     # a bare return hides what is returned
    - nilerr       # "return nil" inside "if err != nil"
    - noctx        # requests without a context cannot be cancelled
    - revive
    - unconvert
  settings:
    misspell:
      ignore-rules: [exportfs]
    lll:
      tab-width: 4
    funlen:
      lines: -1
      statements: 40
    gocognit:
      min-complexity: 30
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
        - (io.ReadCloser).Close
        - (hash.Hash).Write
        - (*net/http.Server).Close
        - (*crypto/tls.Conn).Close
        - (*bcm/agent.DirLock).Unlock
        - (*bcm/agent/backup/kopia/tree.File).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: error-naming
        - name: error-return
        - name: exported
          arguments: [disableStutteringCheck]
        - name: file-length-limit
          arguments: [{max: 400}]
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: time-naming
        - name: unreachable-code
        - name: var-declaration
  exclusions:
    generated: strict
    rules:
      - path: (_test\.go|test/[a-z]+\.go)$
        linters: [errcheck, errorlint, noctx, bodyclose]
      - path: cmd/bcm/(cli/command|cli/mount|setup)/ # Read and Decode close the responses
        linters: [bodyclose]
      - path: _test\.go$ # a test tells one story from its beginning to its end
        linters: [funlen, gocognit]
      - path: _test\.go$ # tables of cases have a field on each line
        text: file length is (4\d\d|500) lines

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
