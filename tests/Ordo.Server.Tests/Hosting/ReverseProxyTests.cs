using System.Net.Sockets;

namespace Ordo.Server.Tests.Hosting;

/// <summary>Tests that a member handles requests in the form in which reverse proxies forward them.</summary>
public sealed class ReverseProxyTests
{
    // Frame types and flags from RFC 9113, section 6.
    private const byte HeadersFrameType = 1;
    private const byte ResetStreamFrameType = 3;
    private const byte SettingsFrameType = 4;
    private const byte EndStreamAndHeadersFlags = 5;

    // These are indexes into the HPACK static table (RFC 7541, appendix A). With the high bit set, the byte stands for
    // a header's name and value. Otherwise, it stands only for the name.
    private const byte HpackAuthorityHeaderIndex = 1;
    private const byte HpackPathHeaderIndex = 4;
    private const byte HpackIndexedMethodGet = 0x82;
    private const byte HpackIndexedSchemeHttps = 0x87;
    private const byte HpackIndexedStatus200 = 0x88;

    [Fact]
    public async Task Cleartext_HTTP2_accepts_the_https_scheme()
    {
        var cancellation = TestContext.Current.CancellationToken;
        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        using var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", cluster.MemberConfigEntries[0].ApiPort, cancellation);
        var stream = client.GetStream();

        byte[] fields =
        [
            HpackIndexedMethodGet,
            HpackIndexedSchemeHttps,
            .. EncodeLiteralHeader(HpackPathHeaderIndex, "/health/live"u8),
            .. EncodeLiteralHeader(HpackAuthorityHeaderIndex, "localhost"u8),
        ];
        byte[] request =
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8,
            .. EncodeHttp2Frame(SettingsFrameType, flags: 0, streamId: 0, []),
            .. EncodeHttp2Frame(HeadersFrameType, EndStreamAndHeadersFlags, streamId: 1, fields),
        ];
        await stream.WriteAsync(request, cancellation);

        var header = new byte[9];
        byte[] payload;
        do
        {
            await stream.ReadExactlyAsync(header, cancellation);
            payload = new byte[(header[1] << 8) | header[2]];
            await stream.ReadExactlyAsync(payload, cancellation);
        } while (header[3] is not (HeadersFrameType or ResetStreamFrameType));

        Assert.Equal((HeadersFrameType, HpackIndexedStatus200), (header[3], payload[0]));
    }

    private static byte[] EncodeLiteralHeader(byte nameIndex, ReadOnlySpan<byte> value) =>
        [nameIndex, (byte)value.Length, .. value];

    private static byte[] EncodeHttp2Frame(byte type, byte flags, byte streamId, byte[] payload) =>
        [0, 0, (byte)payload.Length, type, flags, 0, 0, 0, streamId, .. payload];
}
