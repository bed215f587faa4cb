- name: Overview and quick start
  href: ../../README.md
- name: Try the command line
  href: command-line.md
- name: Build an invoice API
  href: invoice-api.md
