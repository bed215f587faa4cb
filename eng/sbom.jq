# Adds the components that NuGet's dependency graph lacks to a CycloneDX document: the .NET runtime packs, which are the
# positional arguments, the JavaScript libraries of the web console, and the contents of the native RocksDB library.

def component($type; $registry; $name; $version; $license):
  "pkg:\($registry)/\($name)@\($version)" as $purl
  | { $type, "bom-ref": $purl, $name, $version, $purl, scope: "required", licenses: [{ license: { id: $license } }] };

def runtime_packs:
  $ARGS.positional[] | component("framework"; "nuget"; .; $runtime_version; "MIT");

# Each license has a heading such as "preact 11.3.0 (npm, MIT)".
def console_libraries:
  $console_licenses
  | split("\n")[]
  | capture("^(?<name>\\S+) (?<version>\\S+) \\(npm, (?<license>\\S+)\\)")
  | component("library"; "npm"; .name; .version; .license);

# The RocksDB package does not state the versions of these libraries.
def native_libraries:
  $native_licenses
  | split("\n")[]
  | capture("^(?<name>\\S+) \\(native, (?<id>\\S+)\\)")
  | "pkg:generic/\(.name)" as $purl
  | { type: "library", "bom-ref": $purl, name, $purl, scope: "required", licenses: [{ license: { id } }] };

[runtime_packs, console_libraries, native_libraries] as $added
| .metadata.component["bom-ref"] as $program
| .components += $added
| (.dependencies[] | select(.ref == $program) | .dependsOn) += [$added[].purl]
| .dependencies += [$added[] | { ref: .purl, dependsOn: [] }]
