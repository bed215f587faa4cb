- name: Overview and quick start
  href: ../../README.md
- name: "Tutorial: an invoice API"
  href: invoice-api.md
- name: Command line
  href: command-line.md
