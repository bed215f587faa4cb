using System.Net;
using Microsoft.Extensions.Logging;
using Ordo.Server.Options;
using Ordo.Server.Tests.Multiplexing;
using Ordo.Server.Tests.Runtime;
using Ordo.Server.Tests.ZooKeeper.Hosting;
using Ordo.Server.Tests.ZooKeeper.Wire;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Server.Tests.Access;

/// <summary>Tests that the log names the cause wherever the response cannot.</summary>
[Kind(TestKind.RealTime)]
public sealed class DroppedRequestTests
{
    private const string TlsRecord = "\u0016\u0003\u0001\0\u0005\u0001\0\0\u0001\n";
    private const string Http2Start = RawTcpConnection.Http2Preface + RawTcpConnection.EmptySettingsFrame;
    private const string DataFrameWithoutStream = "\0\0\0\0\0\0\0\0\0";

    [Fact]
    public async Task Each_cause_is_logged_once_and_without_a_token()
    {
        await using var member = await ZooKeeperMember.StartAsync();
        var apiPort = member.Api.BaseAddress.Port;
        (int Port, string Bytes, string Cause)[] cases =
        [
            (apiPort, "GET / HTTP/1.1\r\nAuthorization : Bearer secret\r\n\r\n", "Invalid request header"),
            (apiPort, "GET / HTTP/1.1\r\n\r\n", "missing Host header"),
            (apiPort, TlsRecord, "does not have TLS enabled"),
            (apiPort, Http2Start + DataFrameWithoutStream, "stream ID 0"),
            (member.Port, "what", "neither a connect request"),
            (member.Port, "\0\0\0\u0001x", "The packet is malformed"),
        ];

        foreach (var (port, bytes, cause) in cases.Concat(cases))
        {
            await SendAsync(port, bytes, member.Log, cause);
        }

        var client = await member.ConnectAsync(ping: false);
        await client.FailsAsync(ZkError.BadArguments, ZkRequest.Create("relative"));
        await member.Log.WaitForMessageAsync(LogLevel.Information, "action=Commit");
        await client.FailsAsync(ZkError.AuthFailed, ZkRequest.Auth("sasl", "secret"));
        await member.Log.WaitForMessageAsync(LogLevel.Information, "unknown scheme");

        var lines = member.Log.GetMessages(LogLevel.Information);
        Assert.All(cases, item => Assert.Single(lines, line => line.Contains(item.Cause, StringComparison.Ordinal)));
        Assert.DoesNotContain(lines, line => line.Contains("secret", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(true, TlsRecord)]
    [InlineData(false, "\0\0\0\u002d and the rest of a connect request")]
    public async Task Failed_TLS_handshake_is_logged(bool isApiPort, string bytes)
    {
        using var folder = new TemporaryFolder();
        using var ca = TestCertificates.CreateCa();
        using var certificate = TestCertificates.IssueForMember(ca, "localhost");
        File.WriteAllText(folder["member.pem"], certificate.ExportCertificatePem());
        File.WriteAllText(folder["member.key"], TestCertificates.ExportPrivateKeyPem(certificate));
        var files = new TlsFilePaths(folder["member.pem"], folder["member.key"], "");
        await using var member = await ZooKeeperMember.StartAsync(options => options with { TlsFiles = files });

        await SendAsync(isApiPort ? member.Api.BaseAddress.Port : member.Port, bytes, member.Log, "requires TLS");
    }

    private static async Task SendAsync(int port, string bytes, RecordingLogger log, string cause)
    {
        using var connection = await RawTcpConnection.ConnectAsync(new IPEndPoint(IPAddress.Loopback, port));
        await connection.SendAsync(bytes);
        await log.WaitForMessageAsync(LogLevel.Information, cause);
    }
}
