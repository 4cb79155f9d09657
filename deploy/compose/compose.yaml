# A grid on one host, for trials: it doesn't survive the loss of that host. See docs/tasks/deployment.md.
name: bcm

x-manager: &manager
  image: localhost/bcm
  restart: unless-stopped
  stop_grace_period: 90s
  command: [manager, --data-dir, /var/lib/bcm]
  environment:
    BCM_FOUNDERS: manager-1,manager-2,manager-3
    BCM_JOIN: ${MANAGER_SECRET:?set it to the content of manager.secret}

x-storage: &storage
  <<: *manager
  command: [agent, --data-dir, /var/lib/bcm, --roles, backup-storage]
  environment:
    BCM_JOIN: ${AGENT_SECRET:?set it to the content of agent.secret},manager-1,manager-2,manager-3

services:
  manager-1:
    <<: *manager
    hostname: manager-1
    volumes: ["manager-1:/var/lib/bcm"]
    ports: ["127.0.0.1:7443:7443"]
  manager-2:
    <<: *manager
    hostname: manager-2
    volumes: ["manager-2:/var/lib/bcm"]
  manager-3:
    <<: *manager
    hostname: manager-3
    volumes: ["manager-3:/var/lib/bcm"]
  storage-1:
    <<: *storage
    hostname: storage-1
    volumes: ["storage-1:/var/lib/bcm"]
  storage-2:
    <<: *storage
    hostname: storage-2
    volumes: ["storage-2:/var/lib/bcm"]
  backup-1:
    <<: *storage
    hostname: backup-1
    command: [agent, --data-dir, /var/lib/bcm, --roles, backup-manager]
    # The user 65532 must be able to read the files in ./data.
    volumes: ["backup-1:/var/lib/bcm", "./data:/data:ro"]

volumes:
  manager-1:
  manager-2:
  manager-3:
  storage-1:
  storage-2:
  backup-1:
