- name: Clients
  href: clients.md
- name: .NET client
  href: ../../src/Ordo.Client/README.md
- name: ASP.NET Core
  href: aspnet-core.md
- name: Document numbers
  href: document-numbers.md
- name: Entity Framework Core
  href: entity-framework-core.md
- name: Locks and leader election
  href: locks.md
- name: Consumers
  href: consumers.md
- name: The tree
  href: tree.md
- name: Embedding a member
  href: embedding.md
- name: Aspire
  href: aspire.md
- name: Testing your application
  href: ../../src/Ordo.Testing/README.md
- name: DistributedLock provider
  href: ../../integrations/Ordo.DistributedLock/README.md
- name: ZooKeeper clients
  href: zookeeper.md
- name: Migration
  href: migration/README.md
- name: Operations
  href: operations.md
- name: Kubernetes
  href: kubernetes.md
- name: Web console
  href: console.md
- name: Running on etcd
  href: etcd.md
- name: Security
  href: security.md
- name: Proxies
  href: proxies.md
- name: Backup and restore
  href: runbooks/back-up-and-restore.md
- name: Troubleshooting
  href: troubleshooting.md
