using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Ordo.Machine;
using Ordo.Node.Wire;
using Ordo.State;

namespace Ordo.Node.Hosting.Tests;

/// <summary>How a member greets one of an earlier version that it dials.</summary>
public sealed class PeerLinkTests : IDisposable
{
    private static readonly MemberId Peer = new(2);

    private readonly PeerConnectionHandlerTests.FakeHost _host = new();
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    [Fact]
    public async Task A_member_that_refuses_the_greeting_of_today_gets_its_own_each_time_it_is_dialed()
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)_listener.LocalEndPoint!).Port);
        await using var link = new PeerLink(Peer, [address], _host, NullLogger.Instance, TimeProvider.System);
        for (var dialed = 0; dialed < 3; dialed++)
        {
            Assert.False(
                await AnswerAsync(writer =>
                    HelloCodecTests.WriteRefusalOfFirstLevel(writer, "The peer speaks version 4.")
                )
            );
            Assert.True(
                await AnswerAsync(writer =>
                    HelloCodec.Write(
                        writer,
                        new Hello(Peer, new MemberId(1), Guid.NewGuid(), Roster: null),
                        FeatureLevel.First
                    )
                )
            );
            Assert.Equal(
                FeatureLevel.First,
                (await _host.Greetings.Reader.ReadAsync(TestContext.Current.CancellationToken)).Level
            );
        }
    }

    [Theory]
    [InlineData("0.0.0.0")]
    [InlineData("::")]
    public async Task An_impossible_address_does_not_end_the_attempts_to_connect(string host)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        var port = ((IPEndPoint)_listener.LocalEndPoint!).Port;
        DnsEndPoint[] addresses = [new(host, port), new("127.0.0.1", port)];

        await using var link = new PeerLink(Peer, addresses, _host, NullLogger.Instance, TimeProvider.System);

        var cancellation = TestContext.Current.CancellationToken;
        using var accepted = await _listener.AcceptAsync(cancellation).AsTask().WaitAsync(Until.Limit, cancellation);
    }

    public void Dispose() => _listener.Dispose();

    /// <summary>
    /// Takes a connection, answers its greeting, and ends it. Gives whether the greeting was one for the first level.
    /// </summary>
    private async Task<bool> AnswerAsync(Action<ByteWriter> write)
    {
        using var socket = await _listener.AcceptAsync(TestContext.Current.CancellationToken);
        await using var stream = new NetworkStream(socket);
        var greeting = await PeerLink.ReadFirstAsync(PipeReader.Create(stream), TestContext.Current.CancellationToken);
        var answer = new ByteWriter();
        write(answer);
        await stream.WriteAsync(answer.WrittenMemory, TestContext.Current.CancellationToken);
        return HelloCodec.LevelOf(greeting.Payload) == FeatureLevel.First;
    }
}
