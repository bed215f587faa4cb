using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Ordo.Samples.Tests;

/// <summary>Tests that applications can be built from the NuGet packages alone.</summary>
[Part(TestPart.Release)]
[Kind(TestKind.Exclusive)]
public sealed class NuGetPackageTests : IDisposable
{
    /// <summary>A version that is not in any package cache.</summary>
    private static readonly string PackageVersion = $"0.0.0-test.{Environment.ProcessId}";

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Shop_sample_builds_from_the_packages_and_issues_an_invoice()
    {
        await PackNuGetPackagesAsync();
        CopyShopSampleUsingPackages(_folder["source"]);
        await RunDotnetAsync(_folder["source"], ["build", "-o", _folder["built"]]);

        await using var shop = SampleAppProcess.StartProgram(
            Path.Combine(_folder["built"], "Shop"),
            _folder["shop"],
            $"--Numbering:MaxWait={Eventually.DefaultTimeout}",
            "--urls",
            "http://127.0.0.1:0"
        );
        using var http = await shop.WaitForUrlAndCreateClientAsync();
        using var response = await http.PostAsJsonAsync(
            "/tenants/acme/orders",
            new
            {
                id = "o-1",
                customer = "Ada",
                cents = 1250,
            },
            TestCancellationToken
        );
        Assert.Equal(
            $"INV-{DateTime.Now.Year}-00001",
            (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync(TestCancellationToken))!["number"]!
        );
        Assert.Equal(0, await shop.StopAsync());
    }

    [Fact]
    public async Task Every_README_example_builds_from_the_packages()
    {
        await PackNuGetPackagesAsync();
        var readme = await File.ReadAllTextAsync(Repository.GetFullPath("README.md"), TestCancellationToken);
        var examples = readme.Split("```csharp\n").Skip(1).Select(text => text.Split("```")[0]).ToList();
        Assert.NotEmpty(examples);

        var folder = CreateProjectReferencingPackage("Ordo.Server");
        foreach (var example in examples)
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), example, TestCancellationToken);
            await RunDotnetAsync(folder, ["build"]);
        }
    }

    [Fact]
    public async Task Testing_package_runs_a_member_and_hides_the_core_assemblies()
    {
        const string program = """
            await using var member = await Ordo.Testing.OrdoTestMember.StartAsync();
            Console.WriteLine(await member.Client.GetSequence("tickets").NextAsync());
            """;
        await PackNuGetPackagesAsync();
        var folder = CreateProjectReferencingPackage("Ordo.Testing");
        var source = Path.Combine(folder, "Program.cs");
        await File.WriteAllTextAsync(source, $"using Ordo.Client;\n{program}", TestCancellationToken);
        await RunDotnetAsync(folder, ["build", "-o", _folder["built"]]);
        var result = await TestChildProcess.RunAsync(folder, Path.Combine(_folder["built"], "App"), []);
        Assert.Equal(["1"], result.AssertSuccess());

        await File.WriteAllTextAsync(source, "_ = typeof(Ordo.Raft.RaftMachine);", TestCancellationToken);
        var build = await TestChildProcess.RunAsync(folder, "dotnet", ["build", "-nodeReuse:false"]);
        Assert.Contains(build.OutputLines, line => line.Contains("error CS0234", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Ordo.Server.Etcd", "AddEtcdBackend()")]
    [InlineData("Ordo.Server.ZooKeeper", "AddZooKeeperFrontEnd().ZooKeeperPort = int.Parse(args[0])")]
    public async Task Optional_package_is_added_with_one_call(string package, string call)
    {
        var program = $$"""
            using Microsoft.Extensions.DependencyInjection;
            using Microsoft.Extensions.Hosting;
            using Ordo.Client;

            var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = "Development" });
            using var host = builder.AddOrdoMember(options => options.{{call}}).Build();
            await host.StartAsync();
            Console.WriteLine(await host.Services.GetRequiredService<IOrdoClient>().GetSequence("tickets").NextAsync());
            await host.StopAsync();
            """;
        await PackNuGetPackagesAsync();
        var folder = CreateProjectReferencingPackage(package);
        await File.WriteAllTextAsync(Path.Combine(folder, "Program.cs"), program, TestCancellationToken);
        await RunDotnetAsync(folder, ["build", "-o", _folder["built"]]);

        var port = $"{TestPortAllocator.AllocateTcp()}";
        var result = await TestChildProcess.RunAsync(folder, Path.Combine(_folder["built"], "App"), [port]);

        Assert.Equal(["1"], result.AssertSuccess());
    }

    /// <summary>Unlike the other tests, this one downloads packages, because no project references Wolverine.</summary>
    [Fact]
    public async Task Wolverine_sample_sends_a_message_for_each_number()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await PackNuGetPackagesAsync();
        var source = await File.ReadAllTextAsync(
            Repository.GetFullPath("samples/Wolverine/Outbox.cs"),
            TestCancellationToken
        );
        var folder = Directory.CreateDirectory(_folder["source"]).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Outbox.cs"),
            Regex.Replace(
                source,
                @"(?<=#:package Ordo\.\w+@).*",
                PackageVersion,
                RegexOptions.None,
                Eventually.DefaultTimeout
            ),
            TestCancellationToken
        );
        var build = await TestChildProcess.RunAsync(
            folder,
            "dotnet",
            [
                "build",
                "Outbox.cs",
                "-o",
                _folder["built"],
                $"-p:RestoreAdditionalProjectSources={_folder["packages"]}",
                $"-p:RestorePackagesPath={_folder["taken"]}",
                $"-p:RestoreFallbackFolders={GetNuGetCacheFolders().First()}",
            ]
        );
        Assert.True(build.ExitCode == 0, string.Join('\n', build.OutputLines));

        var result = await TestChildProcess.RunAsync(
            folder,
            Path.Combine(_folder["built"], "Outbox"),
            [postgres.GetConnectionString("wolverine")]
        );

        Assert.Equal(["Sent INV-1", "Sent INV-2", "Sent INV-3"], result.AssertSuccess().Order(StringComparer.Ordinal));
    }

    public void Dispose() => _folder.Dispose();

    private async Task PackNuGetPackagesAsync()
    {
        string[] packOptions =
        [
            "-p:NoBuild=true",
            $"-p:Configuration={Repository.BuildConfiguration}",
            $"-p:PackageVersion={PackageVersion}",
            $"-p:PackageOutputPath={_folder["packages"]}",
        ];
        await RunDotnetAsync(
            Repository.Root,
            [
                "msbuild",
                "eng/packages.proj",
                .. packOptions,
                "-p:IncludeSymbols=false",
                "-p:EnablePackageValidation=false",
            ]
        );
    }

    /// <summary>Creates a web project without sources that references one package, and returns its folder.</summary>
    private string CreateProjectReferencingPackage(string package)
    {
        var folder = Directory.CreateDirectory(_folder["source"]).FullName;
        WriteMsBuildPropsFiles(folder);
        File.WriteAllText(
            Path.Combine(folder, "App.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk.Web">
              <ItemGroup>
                <PackageReference Include="{package}" VersionOverride="{PackageVersion}" />
              </ItemGroup>
            </Project>
            """
        );
        return folder;
    }

    /// <summary>
    /// Copies the Shop sample and replaces its project references with package references. Third-party packages come
    /// from the local NuGet cache.
    /// </summary>
    private void CopyShopSampleUsingPackages(string folder)
    {
        var sample = Path.Combine(Repository.Root, "samples", "Shop");
        Directory.CreateDirectory(folder);
        foreach (var file in Directory.GetFiles(sample).Where(file => Path.GetFileName(file) != "packages.lock.json"))
        {
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        }

        var project = Path.Combine(folder, "Shop.csproj");
        var text = Regex.Replace(
            File.ReadAllText(project),
            """<ProjectReference Include=".*/(?<name>.*)\.csproj" />""",
            $$"""<PackageReference Include="${name}" VersionOverride="{{PackageVersion}}" />""",
            RegexOptions.None,
            Eventually.DefaultTimeout
        );
        Assert.DoesNotContain("ProjectReference", text, StringComparison.Ordinal);
        File.WriteAllText(project, text);
        WriteMsBuildPropsFiles(folder);
    }

    /// <summary>
    /// Configures the projects in a folder to restore the locally built Ordo packages, without downloading anything.
    /// </summary>
    private void WriteMsBuildPropsFiles(string folder)
    {
        File.Copy(Repository.GetFullPath("Directory.Packages.props"), Path.Combine(folder, "Directory.Packages.props"));
        File.WriteAllText(
            Path.Combine(folder, "Directory.Build.props"),
            $"""
            <Project>
              <PropertyGroup>
                <TargetFramework>net10.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <ManagePackageVersionsCentrally>true</ManagePackageVersionsCentrally>
                <RestoreSources>{_folder["packages"]}</RestoreSources>
                <RestorePackagesPath>{_folder["taken"]}</RestorePackagesPath>
                <RestoreFallbackFolders>{string.Join(';', GetNuGetCacheFolders())}</RestoreFallbackFolders>
              </PropertyGroup>
            </Project>
            """
        );
    }

    private static IEnumerable<string> GetNuGetCacheFolders()
    {
        using var assets = JsonDocument.Parse(
            File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "../../../obj/Shop/project.assets.json"))
        );
        return [.. assets.RootElement.GetProperty("packageFolders").EnumerateObject().Select(folder => folder.Name)];
    }

    private static async Task RunDotnetAsync(string folder, string[] arguments)
    {
        // Disable node reuse. MSBuild worker processes that outlive the build would keep its output pipe open, and the
        // test would keep waiting for the output to end.
        var result = await TestChildProcess.RunAsync(
            folder,
            "dotnet",
            [.. arguments, "-v:q", "-nologo", "-nodeReuse:false"]
        );
        Assert.True(result.ExitCode == 0, string.Join('\n', result.OutputLines));
    }
}
