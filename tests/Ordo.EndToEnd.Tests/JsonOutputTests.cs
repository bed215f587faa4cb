using System.Net;
using System.Text.RegularExpressions;
using Ordo.EndToEnd.Tests.Locks;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that <c>--json</c> prints the JSON of the HTTP API, although the CLI uses gRPC.</summary>
[Part(TestPart.Variants)]
public sealed partial class JsonOutputTests : IAsyncLifetime
{
    private OrdoUpCluster _cluster = null!;
    private string? _token;

    public async ValueTask InitializeAsync() => _cluster = await OrdoUpCluster.StartAsync(members: 1);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Large_IDs_are_strings()
    {
        await RunAsync("seq create large --format N{id} --start 9007199254740993");
        await RunAsync("next large --date 2026-12-31");

        await AssertSameAsync("sequences/large", "seq get large");
        foreach (var command in new[] { "seq register large", "seq report large" })
        {
            var json = string.Concat(await _cluster.RunOrdoAndGetOutputAsync([.. command.Split(' '), "--json"]));
            Assert.Contains(":\"9007199254740993\"", json, StringComparison.Ordinal);
            Assert.DoesNotContain(":9007199254740993", json, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Sequences_and_registers_equal_the_HTTP_response()
    {
        await RunAsync("next plain");
        await RunAsync("seq create a --format {yyyy}-{id} --period year");
        await RunAsync("next a --date 2026-12-31 --count 2 --key order --reference cart");
        await RunAsync("seq advance a --after 2026-9 --reason import --yes");
        await RunAsync("seq void a --id 1 --reason \"Zürich\"");
        await RunAsync("seq close a 2026");

        await AssertSameAsync("sequences", "seq list");
        await AssertSameAsync("sequences/a", "seq get a");
        await AssertSameAsync("sequences/plain", "seq get plain");
        await AssertSameAsync("sequences/a/register", "seq register a");
        await AssertSameAsync("sequences/a/register?limit=1", "seq register a --limit 1");
        await AssertSameAsync("sequences/a/preview?date=2027-01-01", "next a --preview --date 2027-01-01");
    }

    [Fact]
    public async Task Topics_consumers_and_nodes_equal_the_HTTP_response()
    {
        await RunAsync("topic create news --max-age 7d");
        await RunAsync("topic publish news text");
        await RunAsync("consumer create news mailer --last 0");
        await RunAsync("node create /app/color blue --parents --ttl 1h");

        await AssertSameAsync("topics", "topic list");
        await AssertSameAsync("topics/news", "topic get news");
        await AssertSameAsync("topics/news/consumers", "consumer list news");
        await AssertSameAsync("topics/news/consumers/mailer", "consumer get news mailer");
        await AssertSameAsync("tree/children/app", "node list /app");
        await AssertSameAsync("nodes/app/color", "node get /app/color");
    }

    [Fact]
    public async Task Locks_and_leases_equal_the_HTTP_response()
    {
        await RunAsync("lock nightly --hold-at-least 1h -- true");
        var cli = new LockCli(_cluster.WorkingDirectory, _cluster.GetMemberClient(1).ApiAddress);
        await using var first = cli.StartLocked();
        await using var second = cli.StartLocked();
        await cli.WaitForStatesAsync("holding", "waiting");
        var lease = (await GetAsync("leases")).BodyJson.GetProperty("leases")[0].GetProperty("id");

        await AssertSameAsync("locks", "lock list");
        await AssertSameAsync("locks/nightly", "lock get nightly");
        await AssertSameAsync("locks/job", "lock get job");
        await AssertSameAsync("leases", "lease list");
        await AssertSameAsync($"leases/{lease}", $"lease get {lease}");
    }

    [Fact]
    public async Task Users_and_the_cluster_equal_the_HTTP_response()
    {
        await AssertSameAsync("current-user", "user whoami");
        _token = Assert.Single(await _cluster.RunOrdoAndGetOutputAsync("user", "create", "boss", "--admin", ""));
        await RunAsync("user create shop --write shop. --read /app --quota-percent 30 --no-token");

        await AssertSameAsync("users", "user list");
        await AssertSameAsync("users/shop", "user get shop");
        await AssertSameAsync("current-user", "user whoami");
        await Eventually.TrueAsync("the member has measured its disk", async () =>
            (await GetAsync("cluster")).Body.Contains("freeDiskBytes", StringComparison.Ordinal)
        );
        await AssertSameAsync("cluster", "cluster status");
        await AssertSameAsync("cluster/settings", "cluster settings");
        await AssertSameAsync("cluster/quotas", "cluster quotas");
    }

    [Fact]
    public async Task Errors_equal_the_HTTP_response()
    {
        await RunAsync("next plain");
        await RunAsync("topic publish news text");

        await AssertSameErrorAsync("sequences/plain/register", "seq register plain");
        await AssertSameErrorAsync("topics/news/messages?offset=9", "topic read news --offset 9");
        await AssertSameErrorAsync("sequences/missing", "seq get missing");
    }

    /// <summary>Matches the values that can change between two requests even if no client writes anything.</summary>
    [GeneratedRegex(
        """(?<="(remainingTtl|flushTime|freeDiskBytes|appliedIndex|position)":"?)[0-9.]+""",
        RegexOptions.ExplicitCapture,
        RegexDefaults.TimeoutMs
    )]
    private static partial Regex ChangingValueRegex();

    private async Task AssertSameAsync(string path, string command)
    {
        var printed = Assert.Single(await RunAsync($"{command} --json"));
        var response = await GetAsync(path);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(ChangingValueRegex().Replace(response.Body, "0"), ChangingValueRegex().Replace(printed, "0"));
    }

    private async Task AssertSameErrorAsync(string path, string command)
    {
        var result = await TryRunAsync($"{command} --json");

        result.AssertFailedWithOneErrorLine(ExitCodes.Rejected);
        Assert.Equal((await GetAsync(path)).Body, result.ErrorLines[0]);
    }

    private Task<MemberHttpResponse> GetAsync(string path)
    {
        (string, string)[] headers = _token is null ? [] : [("Authorization", $"Bearer {_token}")];
        return _cluster.GetMemberClient(1).SendAsync(HttpMethod.Get, $"v1/{path}", headers);
    }

    private async Task<IReadOnlyList<string>> RunAsync(string command) => (await TryRunAsync(command)).AssertSuccess();

    private Task<ProcessResult> TryRunAsync(string command) =>
        TestChildProcess.RunAsync(
            _cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            command.Split(' '),
            new Dictionary<string, string>(_cluster.ClientEnvironmentVariables) { ["ORDO_TOKEN"] = _token ?? "" }
        );
}
