# The part that all checks share.
set -euo pipefail
work=$(mktemp -d)

# Programs quote rows of tables in their errors, and readers of the report may have no right to those. So only say,
# fail and unable reach the report. Servers must close the two descriptors, or a pipe behind the check never ends.
exec 8>&1 9>&2 >/dev/null 2>&1
say() { echo "$*" >&8; }
fail() { echo "error: $*" >&9; exit 1; }
unable() { echo "error: $*" >&9; exit 125; }

# Each step that tests the backup calls fail. The failure of any other step is the node's.
set -E
trap '[ $BASH_SUBSHELL != 0 ] || unable "this step of ${0##*/} failed: $BASH_COMMAND"' ERR

# A failure counts even where bash ignores it, as before &&.
trap 'code=$?; [ $code = 0 ] || echo $code >/tmp/.failed' EXIT

# need PROGRAM...
need() {
	for program; do
		command -v "$program" || unable "install $program on this node"
	done
}

# need_database NAME keeps a question from being taken for the name, and so never asked.
need_database() {
	[[ ! ${1,,} =~ ^[[:space:]]*(select|with)[[:space:]] ]] || unable "name the database before the first question"
}

# open_file NAME sets $name for messages, and $file to a path with the uncompressed content.
open_file() {
	name=$1 file=$1
	[ -e "$file" ] || fail "the backup has no $name"
	case $(od -An -tx1 -N4 "$file" | tr -d ' ') in
	1f8b*) program=gzip ;;
	28b52ffd) program=zstd ;;
	fd377a58) program=xz ;;
	425a68*) program=bzip2 ;;
	04224d18) program=lz4 ;;
	*) return 0 ;;
	esac

	need $program
	file=$work/uncompressed
	$program -dc <"$name" >"$file" || fail "$name is cut off or damaged: $program can't read it"
}

# beginning and ending print the text at the ends of $file.
beginning() { head -c 1000 "$file" | tr -d '\0'; }
ending() { tail -c 300 "$file" | tr -d '\0'; }

# ask_all QUESTION... uses two functions of the check: query, and explain, which ends it because of $work/errors.
ask_all() {
	for question; do
		answer=$(query "$question" 2>"$work/errors") || explain "the question \"$question\""
		[[ $answer = t || $answer = 1 ]] || fail "this is not true: $question"
		say "true: $question"
	done
}
