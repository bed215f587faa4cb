- name: Concepts
  href: concepts.md
- name: Tutorials
  href: tutorials/
- name: Guides
  href: guides/
- name: Reference
  href: reference/
- name: Internals
  href: internals/
- name: .NET API
  href: ../artifacts/docs/api/
