# Reads the messages of psql --echo-errors with VERBOSITY=verbose, and prints a line for each error that matters:
#   role|tablespace|locale NAME    the check can create this
#   unable|fail TEXT               the fault is the node's or the backup's; TEXT has no data
# It stops at the first unable or fail, unless the variable rehearsal is set. newer is the version of a dump that
# is newer than the server, and substitute is set if C.UTF-8 stands in for a locale.

{
	at = match($0, /^psql:<stdin>:[0-9]+: /) ? " at line " substr($0, 14, RLENGTH - 15) : ""
	sub(/^psql:(<stdin>:[0-9]+:)? /, "")
}
/^STATEMENT:  / { judge(substr($0, 13)) }
/^(ERROR|FATAL|PANIC):  [0-9A-Z][0-9A-Z][0-9A-Z][0-9A-Z][0-9A-Z]: / {
	judge("")
	code = substr($0, 9, 5); message = substr($0, 16); error = "SQLSTATE " code at
}
/^(error|fatal): / && !/invalid command \\(un)?restrict/ {
	judge("")
	if (/database locale is incompatible/) verdict("unable", "the database's locale is not installed")
	else if (/connection to server was lost/) verdict("unable", "the server has stopped" at)
	else if (/database ".*" does not exist/) verdict("fail", "there is no such database" at)
	else verdict("fail", "an error of psql" at)
}
END { judge("") }

function verdict(kind, text) {
	code = ""
	if (rehearsal) return
	print kind, text
	exit
}

# missing prints the first name in quotes that follows a prefix of the message.
function missing(kind, prefix,    name) {
	name = message
	sub("^" prefix "[^\"]*\"", "", name)
	sub(/"[^"]*$/, "", name)
	if (!seen[kind, name]++) print kind, name
}

# is_expected is true for the errors of a good dump on an empty server, such as those of --clean.
function is_expected(statement) {
	if (code == "42601") return 0
	return statement ~ /^(DROP |CREATE TABLESPACE |SELECT pg_catalog.lo_unlink)/ ||
		statement ~ /^ALTER (FOREIGN )?TABLE .* DROP (CONSTRAINT .*|DEFAULT);$/ ||
		statement ~ /^CREATE (ROLE|DATABASE|SCHEMA) / && code ~ /42710|42P04|42P06/ ||
		statement ~ /^GRANT .* GRANTED BY / && code == "42501"
}

function judge(statement) {
	if (code == "" || is_expected(statement)) code = ""
	else if (message ~ /^role ".*" does not exist/) missing("role")
	else if (message ~ /^tablespace ".*" does not exist/) missing("tablespace")
	else if (message ~ /^invalid value for parameter "default_tablespace"/) missing("tablespace", "[^:]*:")
	else if (message ~ /^(invalid (LC_[A-Z]* )?locale name|could not create locale)/) missing("locale")
	else if (code != "42601" && match(statement, /^CREATE EXTENSION IF NOT EXISTS [^ ;]+/))
		verdict("unable", "the extension " substr(statement, 32, RLENGTH - 31) " is not available (" error ")")
	else if (newer && code ~ /^42|^0A|22023/) verdict("unable", "install PostgreSQL " newer " (" error ")")
	else if (message ~ /^collation .* does not exist|^encoding .* match locale/ || substitute && depends_on_order())
		verdict("unable", "install the original's locales (" error ")")
	else if (code ~ /^(08|0A|53|F0|HV)/ || message ~ /^(could not (access file|load library)|unrecognized config)/)
		verdict("unable", "it needs a module, another server or more resources (" error ")")
	else verdict("fail", error)
	code = ""
}

function depends_on_order() { return code ~ /23514|42P17/ && message ~ /partition/ }
