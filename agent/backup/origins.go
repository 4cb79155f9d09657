package backup

import (
	"path"
	"strings"
)

// Origin says where a file or directory of a snapshot was on the client.
type Origin struct {
	Path     string // as the caller names it in the snapshot
	Original string // on the client
	Source   string // the path of the source that contains it
}

// Origins maps the paths in a part of a snapshot to paths on the client. No entry is below another.
type Origins []Origin

// Of returns the origin of a path, or the zero value if it is not known.
func (all Origins) Of(at string) Origin {
	for _, o := range all {
		rest, ok := strings.CutPrefix(at+"/", strings.TrimSuffix(o.Path, "/")+"/")
		if ok {
			return Origin{
				Path:     at,
				Original: path.Join(o.Original, rest),
				Source:   o.Source,
			}
		}
	}

	return Origin{}
}

// PathOf returns the path in the snapshot for a path on the client, or "" if no source contains it. Where
// sources overlap, the inner one has the files.
func (all Origins) PathOf(original string) (at string) {
	longest := 0
	for _, o := range all {
		rest, ok := strings.CutPrefix(original+"/", strings.TrimSuffix(o.Original, "/")+"/")
		if ok && len(o.Original) > longest {
			at, longest = path.Join(o.Path, rest), len(o.Original)
		}
	}

	return at
}
