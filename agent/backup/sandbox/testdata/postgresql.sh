# Writes dumps of a real server into the current folder.
PATH=$(ls -dv /usr/lib/postgresql/*/bin | tail -1):$PATH
export PGHOST=/tmp PGUSER=postgres LOCPATH=/tmp
ln -s /usr/lib/locale/C.utf8 /tmp/xx_XX.UTF-8 # a locale that only the original has
initdb --no-sync --auth trust -U postgres -D /tmp/data
pg_ctl start -D /tmp/data -l /tmp/log -o '-k /tmp -c listen_addresses= -c fsync=off'
pg_basebackup -c fast -D - -Ft -X fetch >base.tar
createdb -T template0 --locale xx_XX.UTF-8 shop
pg_basebackup -c fast -D - -Ft -X fetch >foreign.tar

mkdir /tmp/fast
psql -v ON_ERROR_STOP=1 shop <<'SQL'
CREATE ROLE "The ""App"""; CREATE ROLE remote; CREATE ROLE a; CREATE ROLE b; CREATE ROLE only_in_rows;
CREATE TABLESPACE "fast disk" LOCATION '/tmp/fast';
CREATE TABLE orders (id serial PRIMARY KEY, note text UNIQUE, clerk regrole) TABLESPACE "fast disk";
INSERT INTO orders SELECT n, 'secret' || n, 'only_in_rows' FROM generate_series(1, 2000) n;
ALTER TABLE orders OWNER TO "The ""App""";
CREATE POLICY p ON orders TO a, b USING (true);
CREATE MATERIALIZED VIEW totals AS SELECT count(*) FROM orders;
CREATE EXTENSION postgres_fdw;
CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
CREATE USER MAPPING FOR remote SERVER far;
CREATE FUNCTION tidy() RETURNS void LANGUAGE sql AS $$
DROP TABLE IF EXISTS old; $$;
CREATE FUNCTION text_like_a_dump() RETURNS text LANGUAGE sql AS $$ SELECT '
\connect other
GRANT all;
' $$;
SELECT lo_from_bytea(0, 'secret');
SQL

pg_dump shop >plain
pg_dump --create shop >create
pg_dump --clean --inserts shop | gzip >clean.gz
pg_dump -Fc shop >custom
pg_dump -Ft shop >dump.tar
pg_dump -Fd -Z0 -f folder shop
pg_dumpall --clean >all

createdb -T template0 -E SQL_ASCII old
psql old -c "CREATE TABLE t AS SELECT E'\\xe4' AS a"
pg_dump -n public old >ascii
