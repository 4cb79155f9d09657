# The part that all checks share.
set -euo pipefail

# A failure counts even where bash ignores it, as before &&.
trap 'code=$?; [ $code = 0 ] || echo $code >/tmp/.failed' EXIT

fail() { echo "error: $*" >&2; exit 1; }
unable() { echo "error: $*" >&2; exit 125; }

# need PROGRAM...
need() {
	for program; do
		command -v "$program" >/dev/null || unable "install $program on this node"
	done
}

# need_database NAME keeps a question from being taken for the name, and so never asked.
need_database() {
	[[ ! ${1,,} =~ ^[[:space:]]*(select|with)[[:space:]] ]] || unable "name the database before the first question"
}

# expect_true QUESTION ANSWER. The answer is not printed: it may be data that readers of the report must not see.
expect_true() {
	[[ $2 = t || $2 = 1 ]] || fail "this is not true: $1"
	echo "true: $1"
}

work=$(mktemp -d)
