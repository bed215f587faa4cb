- name: Getting started
  href: getting-started/
- name: Guides
  href: guides/
- name: Reference
  href: reference/
- name: Internals
  href: internals/
- name: .NET API
  href: ../artifacts/docs/api/
