# Writes dumps of a real server into the current folder.
export MYSQL_UNIX_PORT=/tmp/socket
mariadb-install-db --no-defaults --datadir=/tmp/data --auth-root-authentication-method=normal --skip-test-db
mariadbd --no-defaults --datadir=/tmp/data --skip-networking &
until mariadb -u root -e 'SELECT 1'; do kill -0 $!; sleep 0.2; done

mariadb -u root <<'SQL'
CREATE DATABASE shop; USE shop;
CREATE USER app@'10.%'; CREATE ROLE clerks; GRANT ALL ON shop.* TO app@'10.%', clerks;
CREATE TABLE orders (id int CHECK (id > 0), note text);
INSERT INTO orders SELECT seq, 'secret' FROM seq_1_to_2000;
CREATE DEFINER=clerks FUNCTION one() RETURNS int RETURN 1;
CREATE DEFINER=app@'10.%' VIEW totals AS SELECT count(*) * one() AS n FROM orders;
CREATE DEFINER=app@'10.%' EVENT tidy ON SCHEDULE EVERY 1 DAY DO DELETE FROM orders;
SQL
mariadb-dump -u root --routines --events shop >plain
mariadb-dump -u root --routines --all-databases >all

mariadb -u root shop -e "SET check_constraint_checks = 0; INSERT INTO orders VALUES (0, 'secret')"
mariadb-dump -u root --routines shop >violation
