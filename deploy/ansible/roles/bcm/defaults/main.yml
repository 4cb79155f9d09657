# The service to install: manager or agent.
bcm_service: agent

# On the machine that runs Ansible: the .deb or .rpm file, and the directory of bcm secrets create.
# The secrets may be encrypted with ansible-vault.
bcm_package: ""
bcm_secrets: ""

# The managers that found the cluster, as HOST or HOST:PORT. Leave the list as it is when you add managers.
bcm_founders: []

# The roles of an agent: backup-manager, backup-storage, sesam-server, or backup-client alone.
bcm_roles: []

# Further keys of bcm.yaml and agent.yaml. An agent on the host of a manager needs a name here.
bcm_manager_settings: {}
bcm_agent_settings: {}

# Seconds to wait for a node to join, and for a manager to be ready.
bcm_timeout: 180

# An API token of a member of Superusers. With it, managers and agents with the role
# sesam-server are drained before a restart. Without it, a restart cuts their transfers to SEP sesam servers.
bcm_token: ""

# For bcm_token: the URLs of the managers, and the file on the hosts with the CA of their HTTPS certificates.
bcm_addr: "https://{{ bcm_founders | map('regex_replace', '^([^:]+)$', '\\1:7443') | join(',https://') }}"
bcm_cacert: "{{ bcm_ca_file }}"

# Seconds to wait for a drain. The play fails after that, and doesn't restart the node.
bcm_drain_timeout: 3600
