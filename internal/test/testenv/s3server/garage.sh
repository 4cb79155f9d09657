# Runs Garage in the current directory. The arguments are its program, the address of its S3 API, and a
# second free address.
set -eu
garage=$1

cat >garage.toml <<END
metadata_dir = "$PWD/metadata"
data_dir = "$PWD/data"
db_engine = "sqlite"
replication_factor = 1
compression_level = "none"
rpc_bind_addr = "$3"
rpc_public_addr = "$3"
rpc_secret = "$SECRET_KEY"

[s3_api]
s3_region = "$REGION"
api_bind_addr = "$2"
END

export GARAGE_CONFIG_FILE=garage.toml RUST_LOG=warn

{
	until "$garage" status >/dev/null 2>&1; do
		kill -0 $$
		sleep 0.1
	done
	"$garage" layout assign --zone test --capacity 10G "$("$garage" node id --quiet | cut -d@ -f1)"
	"$garage" layout apply --version 1
	"$garage" key import --yes "$ACCESS_KEY" "$SECRET_KEY"
	"$garage" key allow --create-bucket "$ACCESS_KEY"
	touch ready
} &

exec "$garage" server
