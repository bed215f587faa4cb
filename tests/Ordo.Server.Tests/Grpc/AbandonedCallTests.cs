using System.IO.Pipelines;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.FlowControl;

namespace Ordo.Server.Tests.Grpc;

public sealed class AbandonedCallTests
{
    /// <summary>The gRPC library logs any other exception as an error with a stack trace.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_reset_request_stream_ends_the_call_with_a_status(bool isReadPending)
    {
        var body = new Pipe();
        var context = new DefaultHttpContext();
        context.Features.Set<IRequestBodyPipeFeature>(new BodyFeature(body.Reader));
        var flow = new Flow(new FairScheduler(maxWorkers: 1, new TestClock()), new FairPool(1));
        context.Features.Set(new CallMemory(flow, flow.OpenReservation(), abort: default));
        context.SetEndpoint(new Endpoint(requestDelegate: null, metadata: null, displayName: null));
        var reader = new GrpcBodyReader(context, isStream: false, new TestClock()); // No bytes arrive.
        var pendingRead = isReadPending ? ReadAsync() : null;

        await body.Writer.CompleteAsync(new IOException("The client reset the request stream."));

        var failure = await Assert.ThrowsAsync<RpcException>(() => pendingRead ?? ReadAsync());
        Assert.Equal(StatusCode.Cancelled, failure.StatusCode);

        async Task ReadAsync() => await reader.ReadAsync(TestContext.Current.CancellationToken);
    }

    private sealed record BodyFeature(PipeReader Reader) : IRequestBodyPipeFeature;
}
