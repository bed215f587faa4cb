- name: Architecture
  href: architecture.md
- name: Invariants
  href: invariants.md
- name: History on disk
  href: history.md
- name: File and wire formats
  href: formats.md
- name: Design decisions
  href: decisions.md
- name: Testing
  href: testing.md
- name: Simulator
  href: simulator.md
- name: Fault injection
  href: fault-injection.md
- name: Hostile clients
  href: hostile-clients.md
- name: Crash points
  href: crash-points.md
- name: Fuzzing
  href: ../../tools/Ordo.Fuzzer/README.md
- name: Mutation testing
  href: mutation-testing.md
- name: Adding a command
  href: adding-a-command.md
- name: Reference systems
  href: ../../systems/README.md
- name: Contributing
  href: ../../CONTRIBUTING.md
