using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using System.Net;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Json;
using Ordo.Server.Tests.Hosting;
using static Ordo.Server.Tests.Access.TestUsers;

namespace Ordo.Server.Tests.FlowControl;

/// <summary>Hostile HTTP and gRPC calls against a member with the smallest pools.</summary>
[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class CallFlowTests : IAsyncLifetime
{
    private const string HealthWatch = "/grpc.health.v1.Health/Watch";
    private const string MessagesPath = "/v1/topics/events/messages";

    private readonly TestCluster _cluster = new(1)
    {
        ConfigureOptions = options => options with { MemoryBytes = 160 * 1024 * 1024 },
    };
    private readonly HttpClient _http = new(new SocketsHttpHandler { EnableMultipleHttp2Connections = true });
    private readonly List<HttpResponseMessage> _openCalls = [];
    private TestApiClient _api = null!;
    private (string Name, string Value) _admin;
    private (string Name, string Value) _attacker;

    public async ValueTask InitializeAsync()
    {
        await _cluster.StartMemberAsync(1);
        _api = _cluster.CreateApiClient(1);
        _admin = await CreateUserAndGetAuthHeaderAsync(_api, "root", "admin");
        _attacker = await CreateUserAndGetAuthHeaderAsync(_api, "attacker", "read", _admin);
        _http.BaseAddress = _api.BaseAddress;
    }

    public async ValueTask DisposeAsync()
    {
        _openCalls.ForEach(call => call.Dispose());
        _http.Dispose();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData(HealthWatch, "1314", 1000)] // Unknown groups
    [InlineData(HealthWatch, "1000", 8000)] // Unknown numbers
    [InlineData("/ordo.v1.SessionService/Execute", "1a00", 500_000)] // Empty items
    [InlineData("/ordo.v1.ClusterService/GetCluster", "7800", 500_000)] // Unknown numbers
    public async Task A_message_that_expands_when_parsed_is_rejected(string path, string field, int count)
    {
        var message = Convert.FromHexString(string.Concat(Enumerable.Repeat(field, count)));

        Assert.Equal(StatusCode.InvalidArgument, await CallAsync(path, message));
        Assert.Equal(StatusCode.InvalidArgument, await CallAsync(path, message, isCompressed: true));
    }

    [Theory]
    [InlineData("/v1/tree/commit", "operations", "{}")]
    [InlineData("/v1/tree/commit", "operations", "0")]
    [InlineData("/v1/topics/events/publish", "messages", "{}")]
    [InlineData("/v1/nodes/a", "acl", "[]")]
    public async Task A_JSON_body_that_expands_when_parsed_is_rejected(string path, string field, string value)
    {
        var body = $$"""{"{{field}}":[{{string.Join(',', Enumerable.Repeat(value, 450_000))}}]}""";

        var response = await _api.SendAsync("POST", path, body, headers: _admin);

        Assert.Contains("too many values", response.BodyText, StringComparison.Ordinal);
        await WaitUntilLittleIsHeldAsync();
    }

    [Fact]
    public async Task A_compressed_message_has_the_same_size_limit()
    {
        var status = await CallAsync("/ordo.v1.SequenceService/Next", new byte[2_000_000], isCompressed: true);
        Assert.Equal(StatusCode.InvalidArgument, status);
        Assert.Contains(
            "compression",
            _openCalls[0].Headers.GetValues("grpc-message").Single(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Anonymous_streams_evict_each_other_and_leave_health_checks_alone()
    {
        for (var i = 0; i < 700; i++)
        {
            await CallAsync(HealthWatch, [], isAnonymous: true);
        }

        Assert.Equal(HttpStatusCode.OK, (await _api.GetAsync("/health/ready")).Status);
        Assert.InRange(await GetMetricAsync("evicted_total", "anonymous"), 1, 700);
        Assert.Equal(0, await GetMetricAsync("evicted_total", "users"));
    }

    [Fact]
    public async Task A_user_who_has_filled_the_pool_blocks_neither_other_users_nor_its_own_renewals()
    {
        var lease = (await _api.SendAsync("POST", "/v1/leases", """{"ttl":"10m"}""", headers: _attacker)).BodyJson[
            "id"
        ];
        var subscribe = new WatchTopicRequest { Name = "quiet", ConfirmStart = true }.ToByteArray();

        StatusCode? status = null;
        while (status is null && _openCalls.Count < 3000)
        {
            status = await CallAsync("/ordo.v1.TopicService/WatchTopic", subscribe);
        }

        Assert.Equal(StatusCode.Unavailable, status);
        Assert.Equal(HttpStatusCode.OK, (await _api.PostAsync($"/v1/leases/{lease}/keep-alive", _attacker)).Status);
        await PublishLargeMessageAsync();

        _openCalls.ForEach(call => call.Dispose());
        await WaitUntilLittleIsHeldAsync();
    }

    [Fact]
    public async Task Unread_replies_count_against_their_user()
    {
        await PublishLargeMessageAsync();
        var read = new ReadMessagesRequest { Name = "events" }.ToByteArray();

        StatusCode? status = null;
        while (status is null && _openCalls.Count < 30)
        {
            status = await CallAsync("/ordo.v1.TopicService/ReadMessages", read);
        }

        Assert.Equal(StatusCode.Unavailable, status);
        Assert.Equal(HttpStatusCode.OK, (await _api.SendAsync("GET", MessagesPath, headers: _admin)).Status);
    }

    [Fact]
    public async Task Subscribers_take_turns_with_a_large_message_and_then_release_it()
    {
        var subscribe = new WatchTopicRequest { Name = "events", ConfirmStart = true }.ToByteArray();
        for (var i = 0; i < 30; i++)
        {
            await CallAsync("/ordo.v1.TopicService/WatchTopic", subscribe);
        }

        await PublishLargeMessageAsync();
        await Eventually.TrueAsync("a subscriber waits", async () =>
            await GetMetricAsync("rejected_total", "users") > 0
        );
        await _cluster.Clock.RunUntilAsync(Task.WhenAll(_openCalls.Select(ReadLargeMessageAsync)));

        await WaitUntilLittleIsHeldAsync();

        static async Task ReadLargeMessageAsync(HttpResponseMessage call)
        {
            var body = await call.Content.ReadAsStreamAsync(TestContext.Current.CancellationToken);
            await body.ReadExactlyAsync(new byte[1_000_000], TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task A_stream_waits_for_memory_because_unavailable_would_disown_its_earlier_requests()
    {
        await PublishLargeMessageAsync();
        for (var i = 0; i < 10; i++)
        {
            await CallAsync(
                "/ordo.v1.TopicService/ReadMessages",
                new ReadMessagesRequest { Name = "events" }.ToByteArray()
            );
        }

        var unreadCalls = _openCalls.ToList();
        var rejections = await GetMetricAsync("rejected_total", "users");
        var message = new NewMessage { Data = ByteString.CopyFrom(new byte[1_000_000]) };
        var item = new RequestItem
        {
            Publish = new() { Name = "events", Messages = { message } },
        };
        var stream = CallAsync(
            "/ordo.v1.SessionService/Execute",
            new ExecuteRequest { Items = { item } }.ToByteArray()
        );
        await Eventually.TrueAsync("the stream lacks memory", async () =>
            await GetMetricAsync("rejected_total", "users") > rejections
        );
        unreadCalls.ForEach(call => call.Dispose());

        Assert.Null(await _cluster.Clock.RunUntilAsync(stream));
    }

    [Fact]
    public void A_long_JSON_string_needs_no_buffer_for_its_worst_case()
    {
        var text = string.Concat(Enumerable.Repeat("\u0001😀", 100_000));
        var output = new System.Buffers.ArrayBufferWriter<byte>();

        ApiJsonWriter.Write(output, new Problem { Detail = text }, Int64Form.Safe);

        Assert.Equal(text, (string?)JsonNode.Parse(output.WrittenSpan)!["detail"]);
        Assert.InRange(output.Capacity, 0, 2 * output.WrittenCount);
    }

    private static byte[] Compress(byte[] message)
    {
        using var output = new MemoryStream();
        using (var gzip = new GZipStream(output, CompressionLevel.Optimal))
        {
            gzip.Write(message);
        }

        return output.ToArray();
    }

    private async Task PublishLargeMessageAsync() =>
        Assert.Equal(
            HttpStatusCode.OK,
            (await _api.SendAsync("POST", MessagesPath, new string('x', 1_000_000), "text/plain", _admin)).Status
        );

    private Task WaitUntilLittleIsHeldAsync() =>
        Eventually.TrueAsync("the memory is released", async () =>
            await GetMetricAsync("memory_bytes", "users") < 8_000_000
        );

    private async Task<double> GetMetricAsync(string name, string pool)
    {
        var metrics = (await _api.SendAsync("GET", "/metrics", headers: _admin)).BodyText;
        var value = metrics.Split($"\nordo_flow_control_{name}{{pool=\"{pool}\"}} ")[1].Split(' ', '\n')[0];
        return double.Parse(value, CultureInfo.InvariantCulture);
    }

    /// <summary>Starts a call without reading its replies. Returns its status if it has failed at once.</summary>
    private async Task<StatusCode?> CallAsync(
        string path,
        byte[] message,
        bool isCompressed = false,
        bool isAnonymous = false
    )
    {
        var payload = isCompressed ? Compress(message) : message;
        byte[] body = [isCompressed ? (byte)1 : (byte)0, 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(body.AsSpan(1), payload.Length);
        var request = new HttpRequestMessage(HttpMethod.Post, path)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
            Headers = { { "grpc-encoding", "gzip" } },
        };
        if (!isAnonymous)
        {
            request.Headers.Add(_attacker.Name, _attacker.Value);
        }

        var response = await _http.SendAsync(
            request,
            HttpCompletionOption.ResponseHeadersRead,
            TestContext.Current.CancellationToken
        );
        _openCalls.Add(response);
        return response.Headers.TryGetValues("grpc-status", out var codes)
            ? Enum.Parse<StatusCode>(codes.Single())
            : null;
    }
}
