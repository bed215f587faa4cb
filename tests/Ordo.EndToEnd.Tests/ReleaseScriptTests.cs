using System.IO.Compression;
using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the files that <c>eng/release</c> builds.</summary>
[Part(TestPart.Release)]
[Collection(nameof(ReleaseFixture))]
[Kind(TestKind.Exclusive)]
public sealed class ReleaseScriptTests(ReleaseFixture release) : IDisposable
{
    private const string Version = ReleaseFixture.Version;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Every_file_has_a_correct_checksum()
    {
        var result = await TestChildProcess.RunAsync(
            release.Folder,
            "sha256sum",
            ["--check", "--strict", "SHA256SUMS"]
        );

        var files = Directory.GetFiles(release.Folder).Select(Path.GetFileName).Where(name => name != "SHA256SUMS");
        Assert.Equivalent(files.Select(name => $"{name}: OK"), result.AssertSuccess(), strict: true);
    }

    [Fact]
    public void Every_packable_project_has_a_package()
    {
        var expected = Repository
            .EnumerateFiles(["src", "integrations"], "*.csproj")
            .Select(Repository.GetFullPath)
            .Where(project => XDocument.Load(project).Descendants("IsPackable").Any(flag => flag.Value == "true"))
            .Select(project => release[$"{Path.GetFileNameWithoutExtension(project)}.{Version}.nupkg"]);

        Assert.Equivalent(expected, Directory.GetFiles(release.Folder, "*.nupkg"), strict: true);
    }

    [Fact]
    public void Release_includes_the_Python_and_npm_packages()
    {
        Assert.True(File.Exists(release[$"ordo_client-{Version}-py3-none-any.whl"]));
        Assert.True(File.Exists(release[$"ordo-client-{Version}.tgz"]));
    }

    /// <summary>Several packages use the internals of others, which can change in any version.</summary>
    [Fact]
    public void Packages_require_the_exact_version_of_other_Ordo_packages()
    {
        var dependencies = Directory
            .GetFiles(release.Folder, "*.nupkg")
            .SelectMany(path => ReadManifest(path).Descendants())
            .Where(element => element.Name.LocalName == "dependency")
            .Where(element => element.Attribute("id")!.Value.StartsWith("Ordo.", StringComparison.Ordinal))
            .ToList();

        Assert.NotEmpty(dependencies);
        Assert.All(dependencies, dependency => Assert.Equal($"[{Version}]", dependency.Attribute("version")?.Value));

        static XDocument ReadManifest(string path)
        {
            using var package = ZipFile.OpenRead(path);
            using var manifest = package.Entries.Single(entry => Path.GetExtension(entry.Name) == ".nuspec").Open();
            return XDocument.Load(manifest);
        }
    }

    [Fact]
    public void Lab_contains_the_page_and_the_builds_with_injected_bugs()
    {
        using var lab = ZipFile.OpenRead(release["lab.zip"]);

        Assert.NotNull(lab.GetEntry("index.html"));
        Assert.NotNull(lab.GetEntry("_framework/dotnet.acknowledge-before-flush.js"));
    }

    [Fact]
    public async Task Installed_tool_runs_a_cluster()
    {
        await RunProgramAsync(
            "dotnet",
            "tool",
            "install",
            "Ordo.Cli",
            "--tool-path",
            "bin",
            "--source",
            release.Folder
        );

        await VerifyProgramAsync(_folder["bin/ordo"]);
        VerifySbom($"Ordo.Cli.{Version}", runtimePacks: []);
    }

    [Fact]
    public async Task Native_program_passes_end_to_end_tests()
    {
        var ordo = await ExtractAndVerifyArchiveAsync("linux-x64", runtime: "Runtime.NativeAOT");

        await RunProgramAsync(ordo, "cluster", "configure", "127.0.0.1", "--out", "prod");
        await RunProgramAsync("cmp", ordo, "prod/member-1/ordo");
        await RunProgramAsync("chmod", "+x", "prod/member-1/ordo");
        await VerifyProgramAsync(_folder["prod/member-1/ordo"]);
        await RunEndToEndTestsAsync(ordo);
    }

    [Fact]
    public async Task Systems_archive_passes_every_demo()
    {
        const string Name = $"systems-{Version}-linux-x64";
        await RunProgramAsync("tar", "-xzf", release[$"{Name}.tar.gz"]);

        await RunProgramAsync(_folder[$"{Name}/ordo-systems"], "demo");
        VerifySbom(Name, ["Microsoft.NETCore.App.Runtime.linux-x64", "Microsoft.AspNetCore.App.Runtime.linux-x64"]);
    }

    /// <summary>These programs cannot run here, so the test reads the processor type from their headers.</summary>
    [Theory]
    [InlineData("linux-arm64", "^7F454C46.{28}B700")] // ELF, EM_AARCH64
    [InlineData("osx-arm64", "^CFFAEDFE0C000001")] // Mach-O, CPU_TYPE_ARM64
    [InlineData("osx-x64", "^CFFAEDFE07000001")] // Mach-O, CPU_TYPE_X86_64
    public async Task Unix_archive_contains_a_program_for_its_platform(string platform, string headerPattern)
    {
        await using var program = File.OpenRead(await ExtractAndVerifyArchiveAsync(platform));

        var header = new byte[20];
        await program.ReadExactlyAsync(header, TestContext.Current.CancellationToken);
        Assert.Matches(headerPattern, Convert.ToHexString(header));
    }

    [Fact]
    public async Task Windows_archive_contains_a_console_program_for_x64()
    {
        await using var program = File.OpenRead(await ExtractAndVerifyArchiveAsync("win-x64"));

        var headers = new PEHeaders(program);
        Assert.True(headers.IsConsoleApplication);
        Assert.Equal(Machine.Amd64, headers.CoffHeader.Machine);
    }

    /// <summary>Repeats some tests with the native executable, from which the compiler removes unused code.</summary>
    private async Task RunEndToEndTestsAsync(string executable)
    {
        Type[] classes =
        [
            typeof(BackupTests),
            typeof(ConsumerCommandTests),
            typeof(DemoCommandTests),
            typeof(Etcd.EtcdInitTests),
            typeof(Etcd.EtcdConfigurationTests),
            typeof(Etcd.EtcdHealthTests),
            typeof(Etcd.EtcdRecoveryTests),
            typeof(Etcd.EtcdReplicationTests),
            typeof(OperatorCommandTests),
            typeof(WebConsole.ConsoleDataTests),
            typeof(WebConsole.ConsoleClusterTests),
            typeof(TlsTests),
            typeof(TopicCommandTests),
            typeof(NodeCommandTests),
            typeof(JsonOutputTests),
        ];
        await using var tests = TestChildProcess.Start(
            _folder.Path,
            Environment.ProcessPath!,
            ["--filter-class", .. classes.Select(type => type.FullName!)],
            new Dictionary<string, string>
            {
                ["ORDO_EXE"] = executable,
                ["ORDO_TEST_TIER"] = "all",
                ["ORDO_TEST_SLOTS"] = _folder["slots"],
            }
        );
        var exitCode = await tests.ExitCodeTask.WaitAsync(TestContext.Current.CancellationToken);
        Assert.True(exitCode == 0, string.Join('\n', [.. tests.OutputLines, .. tests.ErrorLines]));
    }

    /// <summary>Checks the files that accompany a program, and returns the path of the program.</summary>
    private async Task<string> ExtractAndVerifyArchiveAsync(string platform, string runtime = "Runtime")
    {
        var name = $"ordo-{Version}-{platform}";
        var wasSkipped = release.Log.Any(line => line.Contains($"skipped {name}", StringComparison.Ordinal));
        Assert.SkipWhen(wasSkipped && platform != "linux-x64", $"The .NET runtime for {platform} cannot be restored.");

        var isWindows = platform == "win-x64";
        if (isWindows)
        {
            await ZipFile.ExtractToDirectoryAsync(
                release[$"{name}.zip"],
                _folder.Path,
                TestContext.Current.CancellationToken
            );
        }
        else
        {
            await RunProgramAsync("tar", "-xzf", release[$"{name}.tar.gz"]);
        }

        Assert.True(File.Exists(_folder[$"{name}/LICENSE"]));
        Assert.Single(Directory.GetFiles(_folder[name], "*rocksdb*"));
        Assert.Equal(
            platform.StartsWith("linux", StringComparison.Ordinal),
            File.Exists(_folder[$"{name}/helm/alerts.yml"])
        );
        Assert.Contains(
            "google.protobuf/",
            File.ReadAllText(_folder[$"{name}/THIRD-PARTY-NOTICES"]),
            StringComparison.Ordinal
        );
        VerifySbom(
            name,
            [$"Microsoft.NETCore.App.{runtime}.{platform}", $"Microsoft.AspNetCore.App.Runtime.{platform}"]
        );
        return _folder[isWindows ? $"{name}/ordo.exe" : $"{name}/ordo"];
    }

    private void VerifySbom(string name, string[] runtimePacks)
    {
        var sbom = JsonNode.Parse(File.ReadAllText(release[$"{name}.cdx.json"]))!;
        var namesByType = sbom["components"]!
            .AsArray()
            .ToLookup(component => (string)component!["type"]!, component => (string)component!["name"]!);

        Assert.Equal(Version, (string?)sbom["metadata"]!["component"]!["version"]);
        Assert.Equal(runtimePacks, namesByType["framework"]);
        string[] libraries =
        [
            "System.CommandLine",
            "Google.Protobuf",
            "OpenTelemetry.Api",
            "preact",
            "uplot",
            "htm",
            "RocksDB",
            "LZ4",
        ];
        Assert.All(libraries, library => Assert.Contains(library, namesByType["library"]));
        Assert.DoesNotContain("Microsoft.NET.ILLink.Tasks", namesByType["library"]);
    }

    private async Task VerifyProgramAsync(string ordo)
    {
        Assert.StartsWith(Version, Assert.Single(await RunProgramAsync(ordo, "--version")), StringComparison.Ordinal);

        var basePort = MemberPorts.AllocateBasePort(members: 1);
        await using var up = TestChildProcess.Start(
            _folder.Path,
            ordo,
            ["up", "--members", "1", "--base-port", $"{basePort}"]
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        var server = $"127.0.0.1:{basePort + 10}";
        Assert.Equal(["1"], await RunProgramAsync(ordo, "next", "invoices", "--key", "order", "--server", server));

        // A backup saves a snapshot, which moves the key to RocksDB.
        await RunProgramAsync(ordo, "backup", "ordo.backup", "--verify", "--server", server);
        Assert.Equal(["1"], await RunProgramAsync(ordo, "next", "invoices", "--key", "order", "--server", server));
        foreach (var path in new[] { "metrics", "openapi/v1.json", "v1/cluster", "v1/sequences" })
        {
            Assert.NotEmpty(await RunProgramAsync("curl", "--fail", "--silent", $"{server}/{path}"));
        }

        Assert.Equal(0, await up.TerminateAndWaitAsync());
    }

    private async Task<IReadOnlyList<string>> RunProgramAsync(string program, params IReadOnlyList<string> arguments) =>
        (await TestChildProcess.RunAsync(_folder.Path, program, arguments)).AssertSuccess();
}
