using System.Net;
using Ordo.Server.FlowControl;
using Ordo.Server.Tests.Multiplexing;

namespace Ordo.Server.Tests.FlowControl;

/// <summary>Tests that the memory that Kestrel holds for HTTP/2 streams is counted.</summary>
public sealed class Http2MeteringTests
{
    private const byte EndHeadersFlag = 4;
    private const byte SettingsType = 4;

    /// <summary>The header fields of <c>GET /</c>, from the static table (RFC 7541, appendix A).</summary>
    private const string GetRoot = "\u0082\u0086\u0084";

    [Fact]
    public async Task Unread_data_is_counted_until_the_connection_closes()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using (var client = await ConnectWithZeroWindowAsync(server))
        {
            await client.SendAsync(Frame(Http2Frame.Headers, EndHeadersFlag, 1, GetRoot));
            var data = Frame(Http2Frame.Data, 0, 1, new string('x', 16_000));
            await client.SendAsync(string.Concat(Enumerable.Repeat(data, 45)));
            await Eventually.TrueAsync("the data is counted", () => GetReservedBytes(server) >= 700_000);
        }

        await Eventually.TrueAsync("the memory is released", () => GetReservedBytes(server) == 0);
    }

    [Fact]
    public async Task Finished_calls_are_counted_while_their_responses_are_unread()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync();
        using var client = await ConnectWithZeroWindowAsync(server);
        await client.SendAsync(Requests(100, EndHeadersFlag | Http2Frame.EndStreamFlag, GetRoot));
        await Eventually.TrueAsync("the streams and their buffers are counted", () =>
            GetReservedBytes(server) >= 100 * (Http2StreamMeter.StreamBytes + 4096)
        );
    }

    [Fact]
    public async Task Malformed_requests_that_reach_no_middleware_get_their_connection_evicted()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync(maxConnections: 8);
        using var client = await ConnectWithZeroWindowAsync(server);
        await client.SendAsync(Requests(100, EndHeadersFlag, GetRoot[..1]));
        await Eventually.TrueAsync("the connection is evicted", () => server.Limiter.ClosedCount == 1);
        await Eventually.TrueAsync("the memory is released", () => GetReservedBytes(server) == 0);
        Assert.Empty(server.LoggedErrors);
    }

    [Fact]
    public async Task Ordinary_requests_do_not_add_up()
    {
        await using var server = await MultiProtocolPortHarness.StartAsync(maxConnections: 4);
        using var client = server.CreateHttpClient(HttpVersion.Version20);
        for (var count = 0; count < 200; count++)
        {
            using var body = new ByteArrayContent(new byte[20_000]);
            using var response = await client.PostAsync("/", body, TestContext.Current.CancellationToken);
        }

        Assert.Equal(0, server.Limiter.AnonymousSlots.EvictionCount);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, Http2StreamMeter.StreamBytes)]
    public void Reset_stream_expires_unless_the_output_is_blocked(bool isOutputBlocked, long expectedBytes)
    {
        var held = 0L;
        var meter = new Http2StreamMeter(bytes => held += bytes) { IsOutputBlocked = isOutputBlocked };
        meter.OnClientFrame(new Http2Frame(Http2Frame.Headers, EndHeadersFlag, StreamId: 1));
        meter.OnClientFrame(new Http2Frame(Http2Frame.Reset, Flags: 0, StreamId: 1));
        meter.OnCallStarted(streamId: 1, headerBytes: 0);
        for (var second = 0; second < Http2StreamMeter.RetentionSeconds; second++)
        {
            Assert.Equal(Http2StreamMeter.StreamBytes, held);
            meter.OnSecondElapsed();
        }

        Assert.Equal(expectedBytes, held);
    }

    private static long GetReservedBytes(MultiProtocolPortHarness server) =>
        server.Limiter.AnonymousSlots.Held * MultiProtocolPortHarness.BytesPerSlot;

    private static async Task<RawTcpConnection> ConnectWithZeroWindowAsync(MultiProtocolPortHarness server)
    {
        var client = await server.OpenRawConnectionAsync();
        await client.SendAsync(RawTcpConnection.Http2Preface + Frame(SettingsType, 0, 0, "\0\u0004\0\0\0\0"));
        return client;
    }

    private static string Requests(int count, byte flags, string fields) =>
        string.Concat(Enumerable.Range(0, count).Select(i => Frame(Http2Frame.Headers, flags, (2 * i) + 1, fields)));

    private static string Frame(byte type, byte flags, int streamId, string payload) =>
        $"\0{TwoBytes(payload.Length)}{(char)type}{(char)flags}\0\0{TwoBytes(streamId)}{payload}";

    private static string TwoBytes(int value) => $"{(char)(value >> 8)}{(char)(value & 0xFF)}";
}
