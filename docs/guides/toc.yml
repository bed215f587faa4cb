- name: Use a feature
  items:
    - name: Document numbers
      href: document-numbers.md
    - name: Locks and leader election
      href: locks.md
    - name: Consumers
      href: consumers.md
    - name: The tree
      href: tree.md
- name: Connect your application
  items:
    - name: Clients
      href: clients.md
    - name: .NET client
      href: ../../src/Ordo.Client/README.md
    - name: Python client
      href: ../../clients/python/README.md
    - name: TypeScript client
      href: ../../clients/typescript/README.md
    - name: ZooKeeper clients
      href: zookeeper.md
    - name: ASP.NET Core and Aspire
      href: aspnet-core.md
    - name: Entity Framework Core
      href: entity-framework-core.md
    - name: Imports and recovery with EF Core
      href: entity-framework-core-recovery.md
    - name: DistributedLock provider
      href: ../../integrations/Ordo.DistributedLock/README.md
    - name: Embedding a member
      href: embedding.md
    - name: Testing your application
      href: ../../src/Ordo.Testing/README.md
    - name: Migrating counters
      href: migration.md
- name: Operate a cluster
  items:
    - name: Operations
      href: operations.md
    - name: Security
      href: security.md
    - name: OpenID Connect
      href: identity.md
    - name: Web console
      href: console.md
    - name: Kubernetes
      href: kubernetes.md
    - name: Running on etcd
      href: etcd.md
    - name: Proxies
      href: proxies.md
    - name: Troubleshooting
      href: troubleshooting.md
- name: Runbooks
  items:
    - name: Install a cluster on three machines
      href: runbooks/three-machines.md
    - name: Back up a cluster
      href: runbooks/back-up.md
    - name: Recover a cluster
      href: runbooks/recover.md
    - name: Restore a backup
      href: runbooks/restore.md
    - name: Go back to an earlier backup
      href: runbooks/roll-back.md
    - name: Run a standby in another site
      href: runbooks/standby.md
    - name: Upgrade a cluster
      href: runbooks/upgrade.md
    - name: Replace, add or remove a machine
      href: runbooks/machines.md
    - name: Renew certificates
      href: runbooks/renew-certificates.md
    - name: Replace the admin token
      href: runbooks/admin-token.md
    - name: Recover from a full disk
      href: runbooks/disk-full.md
