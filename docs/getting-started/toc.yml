- name: Overview and quick start
  href: ../../README.md
- name: Command line
  href: command-line.md
