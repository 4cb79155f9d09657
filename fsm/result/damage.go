package result

import "errors"

// ErrDamaged says that data of a repository is missing or damaged.
var ErrDamaged = errors.New("repository damaged")
