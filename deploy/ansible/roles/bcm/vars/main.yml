bcm_secret: "{{ 'client' if bcm_service == 'agent' and bcm_roles == ['backup-client'] else bcm_service }}.secret"
bcm_base_config:
  manager:
    data_dir: /var/lib/bcm
    join_file: /etc/bcm/{{ bcm_secret }}
    founders: "{{ bcm_founders }}"
  agent:
    data_dir: /var/lib/bcm-agent
    join_file: /etc/bcm/{{ bcm_secret }}
    join: "{{ bcm_founders }}"
    roles: "{{ bcm_roles }}"
bcm_settings: "{{ bcm_manager_settings if bcm_service == 'manager' else bcm_agent_settings }}"
bcm_config: "{{ bcm_base_config[bcm_service] | combine(bcm_settings) }}"
bcm_ca_file: "{{ bcm_config.data_dir }}/identity/ca.pem"
bcm_package_copy: /var/cache/bcm{{ bcm_package | splitext | last }}

# The drain of a storage would move its data.
bcm_may_drain: >-
  {{ bcm_token | length > 0 and bcm_joined.stat.exists and not ansible_check_mode
     and (bcm_service == 'manager' or 'sesam-server' in bcm_roles and 'backup-storage' not in bcm_roles) }}
bcm_id: "{{ (bcm_identity.content | b64decode | from_json).id | quote }}"
bcm_node: "{{ bcm_shown.stdout | from_json }}"
# The token comes from the standard input, because other users can see arguments.
bcm_login: read -r BCM_TOKEN; export BCM_TOKEN BCM_ADDR={{ bcm_addr | quote }} BCM_CACERT={{ bcm_cacert | quote }};
# This file exists from the drain until after the restart, so that the next run completes a failed one.
bcm_mode_file: /etc/bcm/{{ bcm_service }}.mode-before-drain
bcm_resumes: "{{ bcm_unfinished.stat.exists | default(false) }}"
bcm_changed: >-
  {{ bcm_secret_file is changed or bcm_config_file is changed or bcm_unit_file is changed or bcm_resumes | bool }}
