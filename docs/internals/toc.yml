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
- name: Fuzzing
  href: ../../tools/Ordo.Fuzzer/README.md
- name: Adding a command
  href: adding-a-command.md
- name: Reference systems
  href: ../../systems/README.md
- name: Contributing
  href: ../../CONTRIBUTING.md
