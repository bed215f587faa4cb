using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Ordo.EndToEnd.Tests;

/// <summary>Fills a member, runs the command that its error suggests, and checks that requests succeed again.</summary>
public sealed class QuotaRemedyTests : IAsyncLifetime
{
    private const string AdminToken = "a-token-of-more-than-20";
    private const int MaxRequests = 20_000;

    /// <summary>A heap of this size has a budget of 8 MiB.</summary>
    private const long SmallHeapBytes = 128L << 20;

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private OrdoServeCluster _cluster = null!;

    public ValueTask InitializeAsync() => StartAsync(SmallHeapBytes);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("topic update events --max-bytes 1000000")]
    [InlineData("topic delete events --yes")]
    public async Task Messages_can_be_freed(string command)
    {
        Assert.Contains("ordo topic update", await FillAsync(PublishAsync), StringComparison.Ordinal);

        await RunAsync(command);

        await AssertAcceptedAsync(PublishAsync);
    }

    [Theory]
    [InlineData("{yyyy}-{id} --period year", "seq archive --all --to old --close-before 2021-01-01")]
    [InlineData("R-{id}", "seq register invoices --archive old.csv")]
    public async Task Document_numbers_can_be_archived(string format, string command)
    {
        await RunAsync($"seq create invoices --format {format}");
        await RunAsync("user update admin --quota-percent 1");
        Assert.Contains("ordo seq archive", await FillAsync(_ => IssueAsync("2020-05-01")), StringComparison.Ordinal);

        await RunAsync(command);

        // The archived entries are purged in the background.
        await Eventually.TrueAsync("a number is issued", async () => IsAccepted(await IssueAsync("2021-05-01")));

        Task<MemberHttpResponse> IssueAsync(string date) =>
            PostJsonAsync("sequences/invoices/next", new { date, idempotencyKey = Guid.NewGuid() });
    }

    [Fact]
    public async Task A_full_open_period_is_reported_and_can_be_archived()
    {
        await RunAsync("seq create invoices --format {yyyy}-{id} --period year");
        await RunAsync("user update admin --quota-percent 1");
        Assert.Contains("ordo seq archive", await FillAsync(_ => IssueAsync()), StringComparison.Ordinal);
        await Eventually.TrueAsync("the health check reports the full quota", async () =>
            (await RunAsync("cluster health")).Contains("are being rejected", StringComparison.Ordinal)
        );

        var output = await RunAsync("seq archive --all --to old --close-before 2020-05-01");
        Assert.Contains("'ordo seq register invoices --archive FILE'", output, StringComparison.Ordinal);
        await RunAsync("seq register invoices --archive old.csv");

        await Eventually.TrueAsync("a number is issued", async () => IsAccepted(await IssueAsync()));

        Task<MemberHttpResponse> IssueAsync() =>
            PostJsonAsync("sequences/invoices/next", new { date = "2020-05-01", idempotencyKey = Guid.NewGuid() });
    }

    [Fact]
    public async Task Keys_are_freed_with_their_sequence_but_not_by_a_shorter_retention()
    {
        await RunAsync("user update admin --quota-percent 1");
        Assert.Contains("Wait for keys to expire", await FillAsync(NextAsync), StringComparison.Ordinal);

        await RunAsync("seq update tickets --key-retention 1s");
        Assert.Equal("quota-exceeded", (await NextAsync(MaxRequests)).ErrorCode);
        Assert.Null((await PostAsync("sequences/tickets/next")).ErrorCode);

        await RunAsync("seq delete tickets --purge --yes");
        await RunAsync("seq create tickets");
        await AssertAcceptedAsync(NextAsync);

        Task<MemberHttpResponse> NextAsync(int attempt) =>
            PostJsonAsync("sequences/tickets/next", new { idempotencyKey = $"key-{attempt}" });
    }

    [Fact]
    public async Task A_rejection_names_the_largest_kind_of_data_instead_of_the_requested_one()
    {
        var node = JsonSerializer.Serialize(new { data = new string('x', 200_000) });
        await FillAsync(attempt => SendAsync(HttpMethod.Put, $"nodes/node-{attempt}", node));
        Assert.Contains("'ordo node delete PATH'", await FillAsync(PublishAsync), StringComparison.Ordinal);

        await RunAsync("node delete /node-0");

        await AssertAcceptedAsync(PublishAsync);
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

        await RunAsync("consumer delete events consumer-0");

        await AssertAcceptedAsync(CreateConsumerAsync);

        Task<MemberHttpResponse> CreateConsumerAsync(int attempt) =>
            SendAsync(HttpMethod.Put, $"topics/events/consumers/consumer-{attempt}", "{}");
    }

    [Fact]
    public async Task An_admin_is_warned_and_can_raise_a_limit_without_repeating_the_permissions()
    {
        await RunAsync("user update admin --quota-percent 10");
        Assert.Contains("This user's quota", await FillAsync(PublishAsync), StringComparison.Ordinal);
        const string warning = "warning: The quota 'low-priority-memory' of user 'admin' is";
        await Eventually.TrueAsync("the health check warns", async () =>
            (await RunAsync("cluster health")).Contains(warning, StringComparison.Ordinal)
        );
        Assert.Matches(@"admin +low-priority-memory +- +- +0\.\d +0\.6 +\d+%", await RunAsync("cluster quotas"));

        Assert.Matches(@"\nadmin .* yes +100%$", await RunAsync("user update admin --quota-percent 100"));

        await AssertAcceptedAsync(PublishAsync);
        (await TryRunAsync("user update nobody --quota-percent 5")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "no user 'nobody'"
        );
    }

    [Fact]
    public async Task More_memory_raises_the_budget()
    {
        Assert.Contains("the cluster's quota", await FillAsync(PublishAsync), StringComparison.Ordinal);

        await _cluster.KillMemberAsync(1);
        _cluster.SetConfigSection("quotas", new JsonObject { ["memoryBytes"] = 2 * SmallHeapBytes });
        _cluster.StartMember(1);
        await _cluster.WaitUntilReadyAsync(1);

        await Eventually.TrueAsync("a message is accepted", async () => IsAccepted(await PublishAsync(0)));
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
            cluster.SetConfigSection("quotas", new JsonObject { ["memoryBytes"] = heapBytes });
        });
        _http.BaseAddress = new Uri($"http://{_cluster.GetMemberClient(1).ApiAddress}/v1/");
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", AdminToken);
    }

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
