# Adds two kinds of components to a CycloneDX document, because they are not in NuGet's dependency graph: the .NET
# runtime packs, which are the positional arguments, and the JavaScript libraries of the web console.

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

[runtime_packs, console_libraries] as $added
| .metadata.component["bom-ref"] as $program
| .components += $added
| (.dependencies[] | select(.ref == $program) | .dependsOn) += [$added[].purl]
| .dependencies += [$added[] | { ref: .purl, dependsOn: [] }]
