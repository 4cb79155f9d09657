# Configuration of a manager (bcm manager). That of an agent is in agent.yaml.
#
# Unknown keys are errors. Flags override this file, and this file overrides the defaults.
# Lines that begin with a single # and no space show the default, or an example if there is no
# default. To check the file without starting the manager, run
#   bcm manager --check --config /etc/bcm/bcm.yaml
#
# Environment variables can replace the defaults of node_timeout, retry_within and the times in raft and
# notifications. They are named after the key: BCM_NODE_TIMEOUT, BCM_NOTIFICATIONS_DELAY.

# All data of this manager: identity, log, state. No other user may read it.
data_dir: /var/lib/bcm

# Name of the manager. Default: the host name.
#name: manager-1

# The managers that create the cluster together: 1, 3, 5, 7 or 9 hosts, each with the port of its API if that
# differs. All managers can have the same lines, and keep them. Variable: BCM_FOUNDERS.
#founders: [manager-1.example.org, manager-2.example.org, manager-3.example.org]
# File with the managers' secret (bcm secrets create), or with a join token. Variable: BCM_JOIN_FILE.
#join_file: /etc/bcm/manager.secret

# A join token (bcm token create), and addresses of running managers, in any order. A secret
# works too, but backups then leave out this whole configuration.
# Only a manager with an empty data directory needs them. BCM_JOIN adds to this list.
#join: [TOKEN, manager-1.example.org:7443]

# In place of founders: creates a cluster alone, planned for this many managers. Set it on the first manager only.
# Remove it after the first start: with an empty data directory, it would create a second cluster.
#bootstrap_expect: 3
# File with the password of the first administrator. Without it, founders take the one from bcm secrets create,
# and bootstrap_expect writes a new one to the log.
# It only counts when the cluster is created; replace a forgotten password
# with bcm manager reset-password.
#admin_password_file: /etc/bcm/admin-password

# Site and labels of the manager. After it has joined, change them with
# bcm node update NAME --site SITE --label NAME=VALUE
#site: fra1
#labels: {rack: "7"}

log_level: info # trace, debug, info, warn or error
#log_json: false

listen:
  api: ":7443"     # HTTPS: API and console
  member: ":7444"  # mTLS: managers and nodes
  gossip: ":7445"  # TCP and UDP
  #sesam: ":7448"  # clients of SEP sesam servers, selected by TLS server name (SNI); none by default

# Current addresses of managers. Needed only if all addresses have changed and this manager
# can't find the others. You can remove the line once it has connected.
#seeds: [manager-1.example.org:7444]

# The name or address at which others reach this host. Default: the address of the interface
# with the default route. If you set a name, changes of its address are followed.
#advertise_host: manager-1.example.org

# The same for single ports, if they differ from the ports in listen.
#advertise:
  #api: manager-1.example.org:7443
  #member: manager-1.example.org:7444
  #gossip: manager-1.example.org:7445
  #sesam: manager-1.example.org:7448

# For a manager on the host of a SEP sesam server: it can install HTTPS certificates for that
# server. Add the server with this node as its via. The service bcm-manager has no rights to do
# this; if you use it, run an agent on that host, and set the same in agent.yaml.
#sesam:
  #ini_dir: /var/opt/sesam/var/ini
  #reload: [sm_main, reload, rmi] # command that makes the server reload its certificate
  #data_port: # the files of its TLS data port, as the server's stpd.ini names them; no defaults
    #cert_file: /var/opt/sesam/var/ini/ssl/stpd.crt
    #key_file: /var/opt/sesam/var/ini/ssl/stpd.key
    #ca_file: /var/opt/sesam/var/ini/ssl/rootCA.pem # optional
    #reload: [sm_main, reload, stpd]

# An ACME certificate authority that signs the managers' HTTPS certificate. Use the same
# settings on all managers.
#https:
  #acme:
    #directory: https://acme-v02.api.letsencrypt.org/directory
    #email: ops@example.org
    #domains: [backup.example.org]
    #ca_file: /etc/bcm/acme-ca.pem # CA of the ACME server itself, in addition to the system's
    #challenge: http-01  # or tls-alpn-01, on the port of the API
    #listen: ":80"       # for http-01: the port to which port 80 of the domains is forwarded

# Reverse proxies in front of the managers. Only from these addresses and networks, the headers
# X-Forwarded-For, -Host, -Proto and -Prefix count.
#trusted_proxies: [10.0.0.5, 10.1.0.0/24]
# The path below which they serve the console, if they don't remove it from requests.
#path_prefix: /backup

# Pauses of notifications. Use the same values on all managers: those of the leader apply.
#notifications:
  #delay: 30s        # how long an alert must exist, or be gone, before a message says so
  #interval: 5m      # shortest time between two messages about new alerts to one receiver
  #check_every: 10s  # how often the leader checks the alerts
  #retry_within: 1h  # longest pause after a failed delivery

# Consensus between managers. Increase the times for networks that are slower than a LAN.
#raft:
  #log_store: ""       # bolt or wal; by default what the manager has, and bolt for a new one
  #heartbeat: 300ms
  #election: 300ms
  #leader_lease: 300ms
  #stable_for: 10s     # how long a new manager must keep up before it may vote
  #reserve: 268435456  # bytes to keep free on the disk

# A node without a heartbeat for this long is offline. Agents of clients have at least 30 seconds.
#node_timeout: 9s

# The pause before an interrupted run or a failed copy is repeated doubles each time, for runs up to
# five minutes. This limits both pauses: 5s to 6h.
#retry_within: 6h

# How long after its certificate has expired a node may renew it without a new join token. 0
# means no limit. Use the same value on all managers: if they differ, the longest applies.
#late_renewal: 0s

# How long a primary storage without a complete copy may be out before its clients go on
# with a full backup in a new repository. With 0s, their backups wait for the storage.
#failover_after: 1h
