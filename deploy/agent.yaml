# Configuration of an agent (bcm agent): a backup manager, a storage, or the agent of a client. That of a manager is in
# bcm.yaml.
#
# Unknown keys are errors. Flags override this file, and this file overrides the defaults.
# Lines that begin with a single # and no space show the default, or an example if there is no
# default. To check the file without starting the agent, run
#   bcm agent --check --config /etc/bcm/agent.yaml

# All data of this agent: identity, journal, caches, and what a storage stores. No other user
# may read it. A manager on the same host has its own directory.
data_dir: /var/lib/bcm-agent

# Name of the node. Default: the host name. Beside a manager, the agent needs another name.
#name: backup-1

# What the node does: backup-manager reads files and runs backups, backup-storage stores them,
# sesam-server connects a SEP sesam server on this host. To let this host back itself up, run the
# command that bcm client enroll prints; it needs no line here. With a secret, set backup-client instead.
#roles: [backup-manager, backup-storage]

# The grid to join at the first start: addresses of managers and, without join_file, a join token
# (bcm token create), in any order. Later starts don't need it. BCM_JOIN adds to this list.
#join: [TOKEN, manager-1.example.org:7443]
# File with the secret (bcm secrets create), or with a join token. Variable: BCM_JOIN_FILE.
# Don't put a secret into join: backups would then leave out this whole configuration.
#join_file: /etc/bcm/agent.secret

# Site and labels of the node. After it has joined, change them with
# bcm node update NAME --site SITE --label NAME=VALUE
#site: fra1
#labels: {rack: "7"}

# The maximum number of concurrent runs.
#slots: 2

log_level: info # trace, debug, info, warn or error
#log_json: false

listen:
  storage: ":7446" # mTLS: data of a backup-storage
  #gossip: ":7449" # TCP and UDP: backup managers and storages probe each other; "" for none
  #metrics: "127.0.0.1:7447" # HTTP: Prometheus metrics; none by default

# Current addresses of managers. Needed only if all addresses have changed and this node can't
# find the managers. You can remove the line once it has connected.
#seeds: [manager-1.example.org:7444]

# The name or address at which others reach this host. Default: the address of the interface
# with the default route. If you set a name, changes of its address are followed.
#advertise_host: storage-1.example.org

# The same for single ports, if they differ from the ports in listen.
#advertise:
  #storage: storage-1.example.org:7446
  #metrics: storage-1.example.org:7447

# A node can find managers by gossip if it has the key and an address to start from. It still
# needs a join token or its certificate.
#gossip:
  #key_file: /etc/bcm/gossip-key
  #seeds: [manager-1.example.org:7445]

# For nodes with the role backup-storage.
#storage:
  #dir: /srv/bcm       # default: storage below data_dir
  #removable: false    # true: dir is on a disk that is taken off site between its updates
  #min_age: 1h         # younger data is never deleted, by this node's clock; less than 24h
  #reserve: 1073741824 # bytes to keep free on the disk
  #keep_deleted: 72h   # how long deleted data can still be read
  #scrub_rate: 52428800  # bytes per second to read when checking for damage; 0: no limit
  #copy_rate: 104857600  # bytes per second to copy from other storages

  # Keep the data in an S3 bucket; dir then holds only an index, uploads and a cache. The bucket
  # must exist. bcm agent --check tries it. Changes need a restart, except new keys in their file.
  #bucket:
    #endpoint: https://s3.eu-central-1.amazonaws.com
    #name: company-backups
    #prefix: bcm/          # a folder in the bucket; none by default
    #region: eu-central-1  # by default the one that the endpoint or the server names
    #access_key: AKIAEXAMPLE
    #secret_key_file: /etc/bcm/bucket-key # contains only the secret key
    #credentials_file: ""  # in place of these two: a file like ~/.aws/credentials, also for temporary keys
    #machine_role: false   # in place of all three: true takes the keys of the machine's role at Amazon
    #virtual_host: false   # true for providers that want the bucket's name in the host name
    #encryption: ""        # AES256 or aws:kms, if the bucket's policy demands that uploads ask for it
    #kms_key: ""           # for aws:kms; by default the account's key
    #ca_file: /etc/bcm/ca.pem             # for a server with a certificate from your own authority
    #allow_http: false     # true allows an endpoint that begins with http://
    #read_only: false      # true for a test of the recovery: only restores, and no change of the bucket

    # Object lock; none by default. With compliance, nobody can delete the data before its lock
    # ends, not even the owner of the account. Try it with governance and a short time first.
    #lock: compliance
    #lock_for: 30d

    #capacity: 0      # bytes that the storage may use, such as 20TB; 0: no limit
    #max_requests: 0  # per second; 0: no limit
    #upload_rate: 0   # bytes per second, such as 10MB/s; 0: no limit
    #download_rate: 0

    # The provider's prices, for estimates of the costs. None by default.
    #prices:
      #currency: USD
      #storage: 23    # for 1 TB and a month
      #download: 90   # for 1 TB
      #writes: 0.005  # for 1,000 writes or lists
      #reads: 0.0004  # for 1,000 reads
      #minimum_duration: 90d # objects that are deleted sooner are charged this long

# For nodes that read files: backup managers and clients.
#backup:
  #recheck: 1 # percentage of unchanged files that each backup reads again anyway
  #restore_folders: [/tmp, /var/tmp, /srv/restore] # users without data:write restore to new or empty folders in these
  #drill_checks: false # true lets restore drills run the checks of tasks here; needs bubblewrap
  #scratch_dir: /var/lib/bcm-agent/scratch # drills restore here; other files in it stay untouched

# For an agent on the host of a SEP sesam server: it can install HTTPS certificates for that
# server. Add the server with this node as its via.
#sesam:
  #ini_dir: /var/opt/sesam/var/ini
  #reload: [sm_main, reload, rmi] # command that makes the server reload its certificate
  #data_port: # the files of its TLS data port, as the server's stpd.ini names them; no defaults
    #cert_file: /var/opt/sesam/var/ini/ssl/stpd.crt
    #key_file: /var/opt/sesam/var/ini/ssl/stpd.key
    #ca_file: /var/opt/sesam/var/ini/ssl/rootCA.pem # optional
    #reload: [sm_main, reload, stpd]
