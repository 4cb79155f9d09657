# Writes databases into the current folder. Two of them need a part of their application.
sqlite3 good "CREATE TABLE orders AS SELECT 'secret' || value AS note FROM generate_series(1, 2000);
	CREATE INDEX a ON orders (note COLLATE nocase); CREATE INDEX b ON orders (upper(note))"

rename() {
	cp good "$1"
	sqlite3 "$1" ".dbconfig defensive off" "PRAGMA writable_schema = 1" \
		"UPDATE sqlite_master SET sql = replace(sql, '$2', 'app')"
}
rename collation nocase
rename function upper
