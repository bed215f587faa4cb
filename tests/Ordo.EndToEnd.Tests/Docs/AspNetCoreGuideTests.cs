using System.Net;
using System.Runtime.InteropServices;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>Tests the program of <c>docs/guides/aspnet-core.md</c>.</summary>
public sealed class AspNetCoreGuideTests : IDisposable
{
    private static readonly string ProjectFolder = Repository.GetFullPath("docs/guides/aspnet-core");

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Kind(TestKind.Deterministic)]
    public void Code_blocks_are_part_of_the_program()
    {
        var program = File.ReadAllText(Path.Combine(ProjectFolder, "Program.cs"));
        var guide = File.ReadAllText(Repository.GetFullPath("docs/guides/aspnet-core.md"));
        var blocks = guide.Split("```csharp").Skip(1).Select(text => text.Split("```")[0]).ToList();

        Assert.NotEmpty(blocks);
        Assert.All(blocks, block => Assert.Contains(block, program, StringComparison.Ordinal));
    }

    [Fact]
    [Kind(TestKind.Exclusive)]
    [Part(TestPart.Release)]
    public async Task Native_program_is_published_without_warnings_and_works_with_a_member()
    {
        Prerequisite.RequirePrograms("gcc");
        var program = await PublishAsync();
        var basePort = MemberPorts.AllocateBasePort(members: 1);
        await using var up = TestChildProcess.StartOrdo(
            _folder.Path,
            "up",
            "--members",
            "1",
            "--base-port",
            $"{basePort}"
        );
        await up.WaitForOutputLineAsync(line => line.StartsWith("ready", StringComparison.Ordinal));
        var endpoint = $"http://127.0.0.1:{basePort + 10}";
        var url = $"http://127.0.0.1:{TestPortAllocator.AllocateTcp()}";
        await using var app = TestChildProcess.Start(
            _folder.Path,
            program,
            ["--urls", url, "--ConnectionStrings:ordo", endpoint, "--Ordo:Timeout", "00:01:30"]
        );
        await app.WaitForOutputLineAsync(line => line.Contains("Application started", StringComparison.Ordinal));
        using var http = new HttpClient { BaseAddress = new Uri(url) };
        await Eventually.TrueAsync("the application is healthy", async () =>
        {
            using var health = await http.GetAsync("/health", Cancellation);
            return health.IsSuccessStatusCode;
        });

        Assert.Equal("INV-2027-00001", await PostAsync(http, "/orders/7/invoice?date=2027-01-15"));
        Assert.Equal("INV-2027-00001", await PostAsync(http, "/orders/7/invoice?date=2027-01-15"));
        Assert.Equal("1000", await PostAsync(http, "/tickets"));
        await PostAsync(http, "/payments?cents=40");
        await PostAsync(http, "/payments?cents=2");
        await Eventually.TrueAsync("the consumer has both payments", async () =>
            await http.GetStringAsync("/revenue", Cancellation) == "42"
        );

        await using var admin = TestClient.Create(endpoint);
        await admin.GetSequence("invoices").ClosePeriodAsync("2027", Cancellation);
        var rejected = await PostAsync(http, "/orders/8/invoice?date=2027-01-16", HttpStatusCode.Conflict);
        Assert.Equal("period-closed", (string?)JsonNode.Parse(rejected)!["code"]);

        Assert.Equal(0, await app.TerminateAndWaitAsync());
        Assert.Equal(0, await up.TerminateAndWaitAsync());
    }

    private static async Task<string> PostAsync(HttpClient http, string path, HttpStatusCode status = HttpStatusCode.OK)
    {
        using var response = await http.PostAsync(path, content: null, Cancellation);
        Assert.Equal(status, response.StatusCode);
        return await response.Content.ReadAsStringAsync(Cancellation);
    }

    /// <summary>Builds in a private folder, so that the files of other tests do not change.</summary>
    private async Task<string> PublishAsync()
    {
        await using var publish = TestChildProcess.Start(
            ProjectFolder,
            "dotnet",
            [
                "publish",
                $"--runtime={RuntimeInformation.RuntimeIdentifier}",
                $"--artifacts-path={_folder["artifacts"]}",
                $"--output={_folder["app"]}",
                "--disable-build-servers",
                "-warnaserror",
                "-p:RunAnalyzers=false",
                "-p:CheckAllCode=true",
            ]
        );
        var exitCode = await publish.ExitCodeTask.WaitAsync(Cancellation);
        Assert.True(exitCode == 0, string.Join('\n', [.. publish.OutputLines, .. publish.ErrorLines]));
        Assert.Empty(Directory.GetFiles(_folder["app"], "*.dll"));
        return _folder["app/Invoices"];
    }
}
