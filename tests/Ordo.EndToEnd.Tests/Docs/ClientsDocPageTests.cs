using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests.Docs;

/// <summary>
/// Runs the example programs from the page <c>docs/guides/clients.md</c> with the documented commands, including during
/// member failures.
/// </summary>
public sealed class ClientsDocPageTests(ClientProgramsFixture programs) : IClassFixture<ClientProgramsFixture>
{
    public static TheoryData<string> Languages => [.. ClientsDocPage.Sections.Select(section => section.Language)];

    [Fact]
    [Kind(TestKind.Deterministic)]
    public void Excerpts_match_the_source_files() =>
        Assert.All(ClientsDocPage.Sections, section =>
            Assert.Empty(section.Excerpt.Except(File.ReadLines(section.SourceFile).Select(line => line.Trim())))
        );

    [Fact]
    [Kind(TestKind.Deterministic)]
    public void Documented_packages_match_the_installed_test_dependencies()
    {
        var script = File.ReadAllText(Path.Combine(Repository.Root, "eng", "install-test-deps"));
        var documented = ClientsDocPage.Sections.SelectMany(section => section.DebianPackages).ToList();
        Assert.NotEmpty(documented);
        Assert.Equal([".NET", "Java", "Go", "curl"], ClientsDocPage.Sections.Select(section => section.Language));
        Assert.All(documented, package => Assert.Contains(package, script, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(".NET")]
    [InlineData("curl")]
    public async Task Program_prints_the_documented_output(string language)
    {
        var section = await BuildProgramAsync(language);
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);

        await using var program = programs.StartProgram(section, cluster.ClientEnvironmentVariables["ORDO_SERVER"]);
        var result = await program.WaitForResultAsync();

        Assert.Equal(section.ExpectedOutput, result.AssertSuccess());
    }

    [Theory]
    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.Exclusive)]
    [InlineData("Java")]
    [InlineData("Go")]
    public Task Compiled_program_prints_the_documented_output(string language) =>
        Program_prints_the_documented_output(language);

    [Theory]
    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.Exclusive)]
    [MemberData(nameof(Languages))]
    public async Task Program_loses_and_duplicates_no_ID_when_the_leader_is_killed(string language)
    {
        var section = await BuildProgramAsync(language);
        // Faster programs request more IDs, so that each is still running when the leader is killed.
        var (idCount, idsBeforeKill) = language == "curl" ? (200, 20) : (500_000, 2_000);
        await using var cluster = await OrdoUpCluster.StartAsync(3, "--processes");
        var leader = await cluster.WaitForLeaderIdAsync();
        var leaderFirst = cluster.MemberClients.OrderBy(member => member.MemberId == leader ? 0 : 1).ToList();
        await using var program = programs.StartProgram(
            section,
            string.Join(',', leaderFirst.Select(member => member.ApiAddress)),
            $"{idCount}"
        );
        await Eventually.TrueAsync($"{idsBeforeKill} IDs are issued", async () =>
            program.ExitCodeTask.IsCompleted || await GetLastIssuedIdAsync(leaderFirst[1], "local") >= idsBeforeKill
        );
        Assert.False(program.ExitCodeTask.IsCompleted, "The program exited before the leader was killed.");

        cluster.KillMember(leader);
        var lines = (await program.WaitForResultAsync()).AssertSuccess();

        Assert.EndsWith(
            string.Create(CultureInfo.InvariantCulture, $": {idCount} ids, 13 to {idCount + 12}"),
            lines[3],
            StringComparison.Ordinal
        );
        Assert.Equal(idCount + 12, await GetLastIssuedIdAsync(leaderFirst[1], "linearizable"));
    }

    [Fact]
    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.Exclusive)]
    public async Task Every_program_reports_unavailable_without_a_quorum()
    {
        // Use a short server deadline, so that the member rejects the request before the programs time out. Their
        // timeout also includes their startup time.
        await using var cluster = await OrdoServeCluster.StartAsync(3, prepare: cluster =>
            cluster.SetConfigSection("requests", new JsonObject { ["deadline"] = "1s" })
        );
        var leader = await cluster.WaitForLeaderIdAsync();
        var survivor = leader % 3 + 1;
        foreach (var member in cluster.MemberClients.Where(member => member.MemberId != survivor))
        {
            await cluster.KillMemberAsync(member.MemberId);
        }

        await Eventually.TrueAsync("the surviving member reports no leader", async () =>
            (await cluster.GetMemberClient(survivor).SendAsync(HttpMethod.Get, "v1/cluster")).Body.Contains(
                "\"leader\":null",
                StringComparison.Ordinal
            )
        );
        await AssertAllProgramsFailAsync(cluster.GetMemberClient(survivor).ApiAddress, _ => "Unavailable");
    }

    [Fact]
    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.Exclusive)]
    public async Task Unresponsive_server_yields_outcome_unknown_if_the_request_was_sent()
    {
        // The kernel completes the TCP handshake, but the listener never accepts the connection.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();

        // The client library fails while opening its session, before it requests an ID. The library therefore knows
        // that no ID was issued.
        await AssertAllProgramsFailAsync($"{silent.LocalEndpoint}", language =>
            language == ".NET" ? "Unavailable" : "OutcomeUnknown"
        );
    }

    [Fact]
    public async Task Truncated_response_yields_outcome_unknown()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await BuildProgramAsync("curl");
        var responseTask = SendTruncatedResponseAsync(listener);
        await AssertProgramFailsAsync(
            ClientsDocPage.Sections.Single(section => section.Language == "curl"),
            $"{listener.LocalEndpoint}",
            "OutcomeUnknown"
        );
        await responseTask;
    }

    /// <summary>Accepts a request and responds with status 200 and an incomplete body.</summary>
    private static async Task SendTruncatedResponseAsync(TcpListener listener)
    {
        using var connection = await listener.AcceptTcpClientAsync(TestContext.Current.CancellationToken);
        var stream = connection.GetStream();
        var request = new byte[4096];
        Assert.True(await stream.ReadAsync(request, TestContext.Current.CancellationToken) > 0);
        await stream.WriteAsync(
            "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{\"name\":\"orders\",\"first\":1"u8.ToArray(),
            TestContext.Current.CancellationToken
        );
    }

    private async Task AssertAllProgramsFailAsync(string server, Func<string, string> getErrorKind)
    {
        var assertions = new List<Task>();
        foreach (var section in ClientsDocPage.Sections)
        {
            if (await programs.TryBuildProgramAsync(section))
            {
                assertions.Add(AssertProgramFailsAsync(section, server, getErrorKind(section.Language)));
            }
        }

        await Task.WhenAll(assertions);
    }

    private async Task AssertProgramFailsAsync(ClientsDocPage.LanguageSection section, string server, string errorKind)
    {
        await using var program = programs.StartProgram(section, server);
        var result = await program.WaitForResultAsync();
        Assert.True(result.ExitCode == 1, $"{section.Language} exited with code {result.ExitCode}.");
        Assert.Empty(result.OutputLines);
        Assert.True(
            result.ErrorLines.Any(line => line.StartsWith($"{errorKind}: ", StringComparison.Ordinal)),
            $"{section.Language}: {string.Join(" | ", result.ErrorLines)}"
        );
    }

    private static async Task<long> GetLastIssuedIdAsync(MemberHttpClient member, string readLevel)
    {
        var response = await member.SendAsync(HttpMethod.Get, $"v1/sequences/orders?readLevel={readLevel}");
        return response.BodyJson.TryGetProperty("lastId", out var last) ? last.GetInt64() : 0;
    }

    private async Task<ClientsDocPage.LanguageSection> BuildProgramAsync(string language)
    {
        var section = ClientsDocPage.Sections.Single(section => section.Language == language);
        Prerequisite.Require(
            await programs.TryBuildProgramAsync(section),
            $"the {language} tools that docs/guides/clients.md names"
        );
        return section;
    }
}
