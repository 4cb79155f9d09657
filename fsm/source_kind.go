package fsm

import "strings"

// SourceKind is what the cluster knows about one kind of source.
type SourceKind struct {
	Name      string // part of the API
	Since     int    // the version of the stored formats that introduced it
	Undivided string // why only one node can read it; "" if several can

	isSet    func(s *Source) bool
	describe func(s *Source) string // without secrets
	anomaly  func(b, last *Backup) string
}

// The names of the kinds.
const (
	FileSource     = "files"
	CommandSource  = "command"
	PostgresSource = "postgres"
	DiskSource     = "disk"
	VMSource       = "vm"
)

var sourceKinds = []SourceKind{
	{
		Name:     FileSource,
		isSet:    func(s *Source) bool { return len(s.Paths) > 0 },
		describe: func(s *Source) string { return strings.Join(s.Origins(), ", ") },
		anomaly:  byStats(FilesAnomaly),
	},
	{
		Name:      CommandSource,
		Undivided: UndividedCommand,
		isSet:     func(s *Source) bool { return len(s.Command) > 0 },
		describe:  func(s *Source) string { return s.Name + ", from a command" },
		anomaly:   byStats(DumpAnomaly),
	},
	workloadKind(PostgresSource, "PostgreSQL server", func(s *Source) string { return s.Postgres }),
	workloadKind(DiskSource, "disk", func(s *Source) string { return s.Disk }),
	workloadKind(VMSource, "virtual machine", func(s *Source) string { return s.VM }),
}

// workloadKind returns a kind whose backups have a [Cursor]. address returns its field of a source.
func workloadKind(name, noun string, address func(*Source) string) SourceKind {
	return SourceKind{
		Name:      name,
		Since:     15,
		Undivided: "the source is a " + noun + ", which only one node can read",
		isSet:     func(s *Source) bool { return address(s) != "" },
		describe:  func(s *Source) string { return noun + " " + address(s) },
		anomaly:   cursorAnomaly,
	}
}

// Kind returns the kind of the source. An empty source counts as files.
func (s *Source) Kind() *SourceKind {
	for i := len(sourceKinds) - 1; i > 0; i-- {
		if sourceKinds[i].isSet(s) {
			return &sourceKinds[i]
		}
	}

	return &sourceKinds[0]
}

// Is reports whether the source is of the kind with a name.
func (s *Source) Is(kind string) bool { return s.Kind().Name == kind }

// IsWorkload reports whether the source is a database, a disk or a virtual machine.
func (s *Source) IsWorkload() bool { return s.Kind().Since >= 15 }

// Describe names the data. It leaves out commands, which may contain passwords.
func (s *Source) Describe() string { return s.Kind().describe(s) }

// Anomaly says what is suspicious about a backup of the source, "" if nothing. last is nil for the first one.
func (s *Source) Anomaly(b, last *Backup) string { return s.Kind().anomaly(b, last) }

func byStats(compare func(current, last *Stats) string) func(b, last *Backup) string {
	return func(b, last *Backup) string {
		if last == nil {
			return compare(&b.Stats, nil)
		}
		return compare(&b.Stats, &last.Stats)
	}
}

// SourceOf returns the source of a backup: that of its task, or its own.
func (t *Tables) SourceOf(b *Backup) *Source {
	if task, ok := t.Tasks.Get(b.Task); ok {
		return &task.Source
	}
	if b.Source == nil {
		return &Source{}
	}

	return b.Source
}
