using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// A member that stops ends every stream with a status of its own. Without a socket: the client of .NET may lose a
/// status that a reset follows.
/// </summary>
public sealed class StopTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Streams_end_with_all_that_was_taken_answered_and_the_rest_not_done()
    {
        await using var member = new OneMember();
        await member.InitializeAsync();
        var server = (TestServer)member.Services.GetRequiredService<IServer>();
        using var channel = GrpcChannel.ForAddress(
            server.BaseAddress,
            new GrpcChannelOptions { HttpHandler = server.CreateHandler() }
        );
        var sequences = new Sequences.SequencesClient(channel);
        using var used = sequences.NextStream(cancellationToken: Token);
        Assert.Equal(1, (await FirstAsync(used, new NextItem { Number = 1, Name = "a" })).First);
        using var idle = sequences.NextStream(cancellationToken: Token);
        Assert.Equal(
            (int)StatusCode.NotFound,
            (
                await FirstAsync(
                    idle,
                    new NextItem
                    {
                        Number = 1,
                        Name = "b",
                        MustExist = true,
                    }
                )
            ).Code
        );

        var ends = Task.WhenAll(EndOfAsync(used), EndOfAsync(idle));
        await member.Server.StopAsync();
        Assert.All(await ends, end => Assert.Equal((StatusCode.Unavailable, "not-done"), end));
    }

    [Fact]
    public async Task A_subscriber_that_does_not_read_ends_as_unavailable_when_the_member_stops()
    {
        using var log = new LoggedLines();
        await using var member = new OneMember { Loggers = log };
        await member.InitializeAsync();
        var server = (TestServer)member.Services.GetRequiredService<IServer>();
        using var channel = GrpcChannel.ForAddress(
            server.BaseAddress,
            new GrpcChannelOptions { HttpHandler = server.CreateHandler() }
        );
        var topics = new Protocol.V1.Topics.TopicsClient(channel);
        var message = new NewMessage { Data = ByteString.CopyFrom(new byte[200_000]) };
        var request = new PublishRequest
        {
            Topic = "a",
            Publication = new Publication { Messages = { message } },
        };
        await topics.PublishAsync(request, cancellationToken: Token);

        // The first write sends the headers. It cannot complete, because the message exceeds the response buffer.
        using var call = topics.Subscribe(new SubscribeRequest { Topic = "a", Next = 1 }, cancellationToken: Token);
        await call.ResponseHeadersAsync;
        await log.WaitForAsync(LogLevel.Trace, "Serialized 'Ordo.Protocol.V1.MessageFrame'");
        await member.Server.StopAsync();

        await log.WaitForAsync(LogLevel.Information, "Executed endpoint 'gRPC - /ordo.v1.Topics/Subscribe'");
        Assert.Empty(log.From(LogLevel.Error));
        Assert.Contains(log.From(LogLevel.Information), line =>
            line.Contains("'Unavailable'", StringComparison.Ordinal)
        );
    }

    private static async Task<NextItemReply> FirstAsync(
        AsyncDuplexStreamingCall<NextFrame, NextReplyFrame> call,
        NextItem item
    )
    {
        await call.RequestStream.WriteAsync(new NextFrame { Items = { item } }, Token);
        Assert.True(await call.ResponseStream.MoveNext(Token));
        return Assert.Single(call.ResponseStream.Current.Items);
    }

    private static async Task<(StatusCode, string?)> EndOfAsync(
        AsyncDuplexStreamingCall<NextFrame, NextReplyFrame> call
    )
    {
        var end = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
        return (end.StatusCode, end.Trailers.GetValue("ordo-reason") ?? throw end);
    }
}
