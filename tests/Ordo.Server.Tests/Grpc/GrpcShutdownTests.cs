using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Ordo.Protocol.V1;
using Ordo.Server.Tests.Hosting;
using Ordo.Server.Tests.Runtime;

namespace Ordo.Server.Tests.Grpc;

/// <summary>
/// Tests that a stopping member ends every stream with a gRPC status. The tests use no sockets, because the .NET client
/// can lose the status if the server sends a reset right after it.
/// </summary>
public sealed class GrpcShutdownTests
{
    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Open_streams_end_as_unavailable_when_the_member_stops()
    {
        await using var member = new SingleMemberFixture();
        await member.InitializeAsync();
        using var channel = member.CreateGrpcChannel();
        var sessions = new SessionService.SessionServiceClient(channel);
        using var usedStream = sessions.Execute(cancellationToken: TestCancellationToken);
        Assert.Equal(1, (
                await SendStreamItemAndReadReplyAsync(
                    usedStream,
                    new RequestItem
                    {
                        RequestNumber = 1,
                        Next = new() { Name = "a" },
                    }
                )
            ).Next.First);
        using var idleStream = sessions.Execute(cancellationToken: TestCancellationToken);
        Assert.Equal("sequence-not-found", (
                await SendStreamItemAndReadReplyAsync(
                    idleStream,
                    new RequestItem
                    {
                        RequestNumber = 1,
                        Next = new() { Name = "b", MustExist = true },
                    }
                )
            ).Problem.Code);

        var finalStatuses = Task.WhenAll(ReadFinalStatusAsync(usedStream), ReadFinalStatusAsync(idleStream));
        await member.Server.StopAsync();
        Assert.All(await finalStatuses, status => Assert.Equal((StatusCode.Unavailable, "unavailable"), status));
    }

    [Fact]
    public async Task Stalled_subscription_ends_as_unavailable_when_the_member_stops()
    {
        using var log = new RecordingLogger();
        await using var member = new SingleMemberFixture { LoggerFactory = log };
        await member.InitializeAsync();
        using var channel = member.CreateGrpcChannel();
        var topics = new TopicService.TopicServiceClient(channel);
        var message = new NewMessage { Data = ByteString.CopyFrom(new byte[200_000]) };
        var request = new PublishRequest { Name = "a", Messages = { message } };
        await topics.PublishAsync(request, cancellationToken: TestCancellationToken);

        // The member sends the response headers when it starts to write the message. The write then blocks, because the
        // message is larger than the response buffer.
        using var call = topics.WatchTopic(
            new WatchTopicRequest
            {
                Name = "a",
                Start = new() { Offset = 1 },
            },
            cancellationToken: TestCancellationToken
        );
        await call.ResponseHeadersAsync;
        await log.WaitForMessageAsync(LogLevel.Trace, "Serialized 'Ordo.Protocol.V1.MessagePage'");
        await member.Server.StopAsync();

        await log.WaitForMessageAsync(
            LogLevel.Information,
            "Executed endpoint 'gRPC - /ordo.v1.TopicService/WatchTopic'"
        );
        Assert.Empty(log.GetMessages(LogLevel.Error));
        Assert.Contains(log.GetMessages(LogLevel.Information), line =>
            line.Contains("'Unavailable'", StringComparison.Ordinal)
        );
    }

    private static async Task<ResponseItem> SendStreamItemAndReadReplyAsync(
        AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> call,
        RequestItem item
    )
    {
        await call.RequestStream.WriteAsync(new ExecuteRequest { Items = { item } }, TestCancellationToken);
        Assert.True(await call.ResponseStream.MoveNext(TestCancellationToken));
        return Assert.Single(call.ResponseStream.Current.Items);
    }

    private static async Task<(StatusCode, string?)> ReadFinalStatusAsync(
        AsyncDuplexStreamingCall<ExecuteRequest, ExecuteResponse> call
    )
    {
        var exception = await Assert.ThrowsAsync<RpcException>(() =>
            call.ResponseStream.MoveNext(TestCancellationToken)
        );
        return (exception.StatusCode, exception.Trailers.GetValue("ordo-error-code") ?? throw exception);
    }
}
