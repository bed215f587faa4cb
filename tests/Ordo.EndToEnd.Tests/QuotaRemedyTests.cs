using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.Client;

namespace Ordo.EndToEnd.Tests;

/// <summary>Fills a member, runs the command that its error suggests, and checks that requests succeed again.</summary>
[Part(TestPart.Variants)]
public sealed class QuotaRemedyTests : IAsyncLifetime
{
    private const string AdminToken = "a-token-of-more-than-20";
    private const int MaxRequests = 20_000;
    private const long DiskBytes = 1L << 20;

    /// <summary>A heap of this size has a budget of 8 MiB.</summary>
    private const long SmallHeapBytes = 128L << 20;

    private static readonly string NodeData = new('x', 100_000);

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private OrdoServeCluster _cluster = null!;

    public ValueTask InitializeAsync() => StartAsync(SmallHeapBytes);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("topic trim events --before 5 --yes")]
    [InlineData("topic delete events --yes")]
    public async Task Messages_can_be_freed(string command)
    {
        Assert.Contains("ordo topic trim", await FillAsync(PublishAsync), StringComparison.Ordinal);

        await RunAsync(command);

        await AssertAcceptedAsync(PublishAsync);
    }

    [Fact]
    public async Task Document_numbers_can_be_trimmed()
    {
        await RunAsync("seq create invoices --format {yyyy}-{id} --period year");
        await RunAsync("user update admin --quota-percent 1");
        Assert.Contains("ordo seq trim", await FillAsync(_ => IssueAsync("2020-05-01")), StringComparison.Ordinal);
        await Eventually.TrueAsync("the health check reports the full quota", async () =>
            (await RunAsync("cluster health")).Contains("The disk quota of 'admin' is 9", StringComparison.Ordinal)
        );
        Assert.Equal(ExitCodes.Rejected, (await TryRunAsync("seq trim invoices --through 2020 --yes")).ExitCode);
        await RunAsync("seq close invoices 2020");
        (await TryRunAsync("seq trim invoices --through 2020")).AssertFailedWithOneErrorLine(2, "--yes");

        await RunAsync("seq trim invoices --through 2020 --yes");

        await AssertAcceptedAsync(_ => IssueAsync("2021-05-01"));
        Assert.Equal(ExitCodes.Rejected, (await TryRunAsync("seq reopen invoices 2020")).ExitCode);

        Task<MemberHttpResponse> IssueAsync(string date) => PostJsonAsync("sequences/invoices/next", new { date });
    }

    [Theory]
    [InlineData("seq")]
    [InlineData("topic")]
    public async Task Keys_that_fill_the_disk_budget_block_no_document_number_and_can_be_expired(string kind)
    {
        const string nextInvoice = "next invoices --date 2026-05-01 --key order-1";
        await RunAsync("seq create invoices --format R-{id}");
        await RunAsync("topic create filler --max-messages 1");
        await using var client = new OrdoClient(
            new OrdoClientOptions
            {
                Endpoints = [_cluster.GetMemberClient(1).ApiAddress],
                Token = AdminToken,
                Timeout = Eventually.DefaultTimeout,
            }
        );
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            Parallel.ForAsync(0, 10 * MaxRequests, new ParallelOptions { MaxDegreeOfParallelism = 200 }, SendKeyAsync)
        );
        Assert.Contains($"ordo {kind} expire-keys", rejection.Message, StringComparison.Ordinal);
        Assert.Matches(@"\nbudget +8\.0 MiB +1\.0 MiB\nused .* \((79|80)%\)\n", await RunAsync("cluster quotas"));
        var advice = $"The {(kind == "seq" ? "sequence" : "topic")} 'filler' has the most expiring keys";
        await Eventually.TrueAsync("the warning says which keys to expire", async () =>
            (await RunAsync("cluster quotas")).Contains(advice, StringComparison.Ordinal)
        );

        // A key without a message may still fit.
        await FillAsync(attempt => PostAsync($"sequences/rest/next?idempotencyKey={attempt}"));
        Assert.Equal("1", await RunAsync("next tickets"));
        await AssertAcceptedAsync(CreateNodeAsync);
        Assert.Equal("R-1", await RunAsync(nextInvoice));
        (await TryRunAsync($"{kind} expire-keys filler")).AssertFailedWithOneErrorLine(2, "--yes");
        Assert.Equal(ExitCodes.Rejected, (await TryRunAsync("seq expire-keys invoices --yes")).ExitCode);
        Assert.Equal(ExitCodes.Rejected, (await TryRunAsync("next tickets --key new")).ExitCode);

        await RunAsync($"{kind} expire-keys filler --yes");

        Assert.Equal("2", await RunAsync("next tickets --key new"));
        Assert.Equal("R-1", await RunAsync(nextInvoice));

        async ValueTask SendKeyAsync(int attempt, CancellationToken _)
        {
            // A canceled call could still take effect after the loop has ended.
            var (key, stop) = ($"key-{attempt}", TestContext.Current.CancellationToken);
            if (kind == "seq")
            {
                await client.GetSequence("filler").NextAsync(key, stop);
            }
            else
            {
                await client.GetTopic("filler").PublishAsync(new NewMessage(default, ""), key, cancellationToken: stop);
            }
        }
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task A_rejection_names_the_largest_kind_of_data_instead_of_the_requested_one()
    {
        await FillAsync(CreateNodeAsync);
        Assert.Contains("'ordo node delete PATH'", await FillAsync(CreateTopicAsync), StringComparison.Ordinal);

        await RunAsync("node delete /node-0");

        await AssertAcceptedAsync(CreateTopicAsync);

        Task<MemberHttpResponse> CreateTopicAsync(int attempt) => SendAsync(HttpMethod.Put, $"topics/t{attempt}", "{}");
    }

    [Fact]
    public async Task A_count_that_is_limited_for_a_user_can_be_freed()
    {
        // With the small heap, the consumers would fill the user's memory before they reach the maximum count.
        await _cluster.DisposeAsync();
        await StartAsync(16 * SmallHeapBytes);
        await RunAsync("user update admin --quota-percent 1");
        await PostAsync("topics/events/messages", "hello");
        var error = await FillAsync(CreateConsumerAsync);
        Assert.Contains("maximum count", error, StringComparison.Ordinal);
        Assert.Contains("'ordo consumer delete TOPIC NAME'", error, StringComparison.Ordinal);

        await RunAsync("consumer delete events consumer-0 --yes");

        await AssertAcceptedAsync(CreateConsumerAsync);

        Task<MemberHttpResponse> CreateConsumerAsync(int attempt) =>
            SendAsync(HttpMethod.Put, $"topics/events/consumers/consumer-{attempt}", "{}");
    }

    [Fact]
    public async Task An_admin_is_warned_and_can_raise_a_limit_without_repeating_the_permissions()
    {
        await RunAsync("user update admin --quota-percent 10");
        Assert.Contains("This user's memory quota", await FillAsync(CreateNodeAsync), StringComparison.Ordinal);
        const string warning = "warning: The memory quota of 'admin' is";
        await Eventually.TrueAsync("the health check warns", async () =>
            (await RunAsync("cluster health")).Contains(warning, StringComparison.Ordinal)
        );
        Assert.Matches(
            @"for tree +5\d\d\.\d KiB \(7%\)[\s\S]*by user admin \(quota 10%\) +5\d\d\.\d KiB",
            await RunAsync("cluster quotas")
        );

        Assert.Matches(@"\nadmin .* yes +100%$", await RunAsync("user update admin --quota-percent 100"));

        await AssertAcceptedAsync(CreateNodeAsync);
        (await TryRunAsync("user update nobody --quota-percent 5")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no user 'nobody'"
        );
    }

    [Fact]
    public async Task More_memory_raises_the_budget()
    {
        Assert.Contains("The cluster's memory budget", await FillAsync(CreateNodeAsync), StringComparison.Ordinal);

        await _cluster.KillMemberAsync(1);
        _cluster.SetConfigSection("quotas", new JsonObject { ["memoryBytes"] = 2 * SmallHeapBytes });
        _cluster.StartMember(1);
        await _cluster.WaitUntilReadyAsync(1);

        await Eventually.TrueAsync("a node is accepted", async () => IsAccepted(await CreateNodeAsync(MaxRequests)));
    }

    private static bool IsAccepted(MemberHttpResponse response) =>
        response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Created or HttpStatusCode.NoContent;

    private static async Task AssertAcceptedAsync(Func<int, Task<MemberHttpResponse>> send)
    {
        var response = await send(MaxRequests);
        Assert.True(IsAccepted(response), response.Body);
    }

    /// <summary>Repeats a request until a quota rejects it, and returns the message of the error.</summary>
    private static async Task<string> FillAsync(Func<int, Task<MemberHttpResponse>> send)
    {
        for (var attempt = 0; attempt < MaxRequests; attempt++)
        {
            if (await send(attempt) is var response && !IsAccepted(response))
            {
                Assert.True(response.ErrorCode == "quota-exceeded", response.Body);
                return response.BodyJson.GetProperty("detail").GetString()!;
            }
        }

        throw new InvalidOperationException("No quota was reached.");
    }

    private async ValueTask StartAsync(long heapBytes)
    {
        _cluster = await OrdoServeCluster.StartAsync(members: 1, prepare: cluster =>
        {
            cluster.SetConfigSection("access", new JsonObject { ["adminToken"] = AdminToken });
            cluster.SetConfigSection(
                "quotas",
                new JsonObject { ["memoryBytes"] = heapBytes, ["diskBytes"] = DiskBytes }
            );
        });
        _http.BaseAddress = new Uri($"http://{_cluster.GetMemberClient(1).ApiAddress}/v1/");
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", AdminToken);
    }

    private Task<MemberHttpResponse> CreateNodeAsync(int attempt) =>
        SendAsync(HttpMethod.Put, $"nodes/node-{attempt}", JsonSerializer.Serialize(new { data = NodeData }));

    private Task<MemberHttpResponse> PublishAsync(int attempt) =>
        PostAsync("topics/events/messages", $"{attempt}".PadRight(100_000));

    private Task<MemberHttpResponse> PostAsync(string path, string? body = null) =>
        SendAsync(HttpMethod.Post, path, body, "text/plain");

    private Task<MemberHttpResponse> PostJsonAsync(string path, object body) =>
        SendAsync(HttpMethod.Post, path, JsonSerializer.Serialize(body));

    private async Task<MemberHttpResponse> SendAsync(
        HttpMethod method,
        string path,
        string? body,
        string mediaType = "application/json"
    )
    {
        using var request = new HttpRequestMessage(method, path);
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, mediaType);
        using var response = await _http.SendAsync(request);
        return new MemberHttpResponse(response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task<string> RunAsync(string command) =>
        string.Join('\n', (await TryRunAsync(command)).AssertSuccess());

    private Task<ProcessResult> TryRunAsync(string command) =>
        TestChildProcess.RunAsync(
            _cluster.WorkingDirectory,
            Repository.OrdoExecutablePath,
            command.Split(' '),
            new Dictionary<string, string>
            {
                ["ORDO_SERVER"] = _cluster.GetMemberClient(1).ApiAddress,
                ["ORDO_TOKEN"] = AdminToken,
            }
        );
}
