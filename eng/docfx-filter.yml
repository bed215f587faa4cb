# The .proto files are the reference for the generated gRPC types.
apiRules:
  - exclude:
      uidRegex: ^Ordo\.Protocol\.V1
