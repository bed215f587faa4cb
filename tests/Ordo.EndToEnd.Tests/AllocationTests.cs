using System.Globalization;
using Grpc.Net.Client;
using Ordo.Protocol.V1;

namespace Ordo.EndToEnd.Tests;

/// <summary>Guards how many bytes the only member of a cluster allocates for the most frequent requests.</summary>
/// <remarks>
/// Each frame or request waits for the previous one, so the results hardly depend on timing. The limits are about a
/// fifth above the measured values.
/// </remarks>
public sealed class AllocationTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keyed_ID_on_a_stream_stays_within_its_allocation_limit()
    {
        const int RequestsPerFrame = 256;
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var member = cluster.GetMemberClient(1);
        using var handler = new SocketsHttpHandler { UseProxy = false };
        using var channel = GrpcChannel.ForAddress($"http://{member.ApiAddress}", new() { HttpHandler = handler });
        var sessions = new SessionService.SessionServiceClient(channel);
        var session = await sessions.CreateSessionAsync(new(), cancellationToken: Cancellation);
        using var stream = sessions.Execute(cancellationToken: Cancellation);
        ulong nextNumber = 1;

        var bytesPerFrame = await MeasureBytesPerCallAsync(member, callCount: 100, SendFrameAsync);

        Assert.InRange(bytesPerFrame / RequestsPerFrame, 1, 1300);

        async Task SendFrameAsync()
        {
            var frame = new ExecuteRequest { SessionId = session.Id, LowestPending = nextNumber };
            while (frame.Items.Count < RequestsPerFrame)
            {
                var request = new NextRequest { Name = "orders", IdempotencyKey = $"{nextNumber:D36}" };
                frame.Items.Add(new RequestItem { RequestNumber = nextNumber++, Next = request });
            }

            await stream.RequestStream.WriteAsync(frame, Cancellation);
            var replies = stream.ResponseStream;
            for (var count = 0; count < RequestsPerFrame; count += replies.Current.Items.Count)
            {
                Assert.True(await replies.MoveNext(Cancellation));
                Assert.All(replies.Current.Items, reply => Assert.Null(reply.Problem));
            }
        }
    }

    [Fact]
    public async Task HTTP_request_stays_within_its_allocation_limit()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);
        var member = cluster.GetMemberClient(1);

        var bytes = await MeasureBytesPerCallAsync(member, callCount: 1000, async () =>
            Assert.True((await member.NextIdsAsync("orders")).FirstIssuedId > 0)
        );

        Assert.InRange(bytes, 1, 8000);
    }

    /// <summary>Returns the lowest of three rounds, because warming up and background work only add bytes.</summary>
    private static async Task<double> MeasureBytesPerCallAsync(MemberHttpClient member, int callCount, Func<Task> call)
    {
        var lowest = double.MaxValue;
        for (var round = 0; round < 3; round++)
        {
            var before = await ReadAllocatedBytesAsync(member);
            for (var i = 0; i < callCount; i++)
            {
                await call();
            }

            lowest = Math.Min(lowest, await ReadAllocatedBytesAsync(member) - before);
        }

        return lowest / callCount;
    }

    private static async Task<double> ReadAllocatedBytesAsync(MemberHttpClient member)
    {
        var metrics = await member.SendAsync(HttpMethod.Get, "/metrics");
        var line = metrics
            .Body.Split('\n')
            .Single(text => text.StartsWith("dotnet_gc_allocated_bytes_total", StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
