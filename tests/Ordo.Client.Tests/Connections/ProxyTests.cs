using System.Net;
using Grpc.Core;
using Ordo.Client.Connections;
using Ordo.Client.Tests.Fakes;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Connections;

/// <summary>Tests the client against fake members that have the limits and the errors of a reverse proxy.</summary>
public sealed class ProxyTests
{
    private static readonly TimeSpan PollWait = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(10, 5)]
    [InlineData(100, 68)]
    [InlineData(128, 96)]
    [InlineData(1000, 900)]
    public void Long_calls_leave_streams_for_other_calls(int maxStreams, int capacity) =>
        Assert.Equal(capacity, LongCallRouter.GetCapacity(maxStreams));

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    [InlineData(100)]
    public async Task Limit_is_read_from_settings_that_arrive_in_pieces(int pieceBytes)
    {
        byte[] frames = [0, 0, 12, 4, 0, 0, 0, 0, 0, 0, 4, 0, 1, 0, 0, 0, 3, 0, 0, 0, 128, 0, 3, 0, 0, 0, 7];
        List<int> limits = [];
        await using var reader = new StreamLimitReader(new MemoryStream(frames), limits.Add);
        List<byte> passed = [];
        var buffer = new byte[pieceBytes];
        while (await reader.ReadAsync(buffer.AsMemory()) is > 0 and var count)
        {
            passed.AddRange(buffer[..count]);
        }

        Assert.Equal([128], limits);
        Assert.Equal(frames, passed);
    }

    [Theory]
    [InlineData(10, 20, 4)]
    [InlineData(100, 200, 3)]
    [InlineData(1000, 200, 1)]
    public async Task Calls_work_while_more_long_polls_wait_than_a_connection_allows(
        int maxStreams,
        int pollCount,
        int connectionCount
    )
    {
        await using var harness = await StartAsync(maxStreams);
        var (client, member) = (harness.Client, harness.FakeMembers[0]);
        var change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var waitingCount = 0;
        member.BeforeUnaryCallHook = method =>
        {
            if (method != "ListSequences")
            {
                return Task.CompletedTask;
            }

            Interlocked.Increment(ref waitingCount);
            return change.Task;
        };

        var polls = Enumerable.Range(0, pollCount).Select(_ => PollAsync(client)).ToList();
        await Wait.UntilTrueAsync(() => Volatile.Read(ref waitingCount) == pollCount);
        Assert.Equal(1, await client.GetSequence("orders").NextAsync());
        Assert.Equal(1, (await client.GetSequence("orders").GetAsync())!.LastId);
        change.SetResult();
        await Task.WhenAll(polls);

        Assert.Equal(connectionCount, member.TotalAcceptedConnectionCount);
        Assert.Equal(0, client.ConnectionManager.CurrentConnection!.Channel.LongCallCount);
        await client.DisposeAsync();
        await Wait.UntilTrueAsync(() => member.OpenConnectionCount == 0);
    }

    [Fact]
    public async Task Response_stream_counts_as_a_long_call_until_its_reader_ends()
    {
        await using var harness = await ClientHarness.StartAsync();
        await using (var replies = Subscribe(harness.Client).GetAsyncEnumerator())
        {
            Assert.True(await replies.MoveNextAsync());
            Assert.Equal(1, harness.Client.ConnectionManager.CurrentConnection!.Channel.LongCallCount);
        }

        Assert.Equal(0, harness.Client.ConnectionManager.CurrentConnection!.Channel.LongCallCount);
    }

    [Fact]
    public async Task Failure_of_an_extra_connection_leaves_the_main_one_open()
    {
        await using var harness = await StartAsync(maxStreams: 2);
        var (client, member) = (harness.Client, harness.FakeMembers[0]);
        await using var first = Subscribe(client).GetAsyncEnumerator();
        Assert.True(await first.MoveNextAsync());
        var main = client.ConnectionManager.CurrentConnection;
        var attempts = 0;
        member.HttpErrorSelector = method =>
            method == "ListSequences" && Interlocked.Increment(ref attempts) == 1 ? HttpStatusCode.BadGateway : null;

        await client.SkipBackoffsAsync(PollAsync(client));

        Assert.Same(main, client.ConnectionManager.CurrentConnection);
        Assert.Equal(3, member.TotalAcceptedConnectionCount);
    }

    [Fact]
    public async Task Call_that_times_out_while_it_waits_for_a_stream_keeps_the_connection()
    {
        await using var harness = await StartAsync(maxStreams: 1);
        var (client, member) = (harness.Client, harness.FakeMembers[0]);
        await client.GetClusterAsync();
        var connection = client.ConnectionManager.CurrentConnection!;
        var change = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        member.BeforeUnaryCallHook = _ => change.Task;
        var poll = PollAsync(client);
        await Wait.UntilTrueAsync(() => member.ActiveUnaryCallCount == 1);

        var attempts = 0;
        var attemptTimeout = TimeSpan.FromSeconds(7);
        var read = client.ReadInvoker.RetryAsync(
            (channel, token) =>
            {
                Interlocked.Increment(ref attempts);
                return channel.SendAsync(ReadInvoker.GetClusterRpc, new GetClusterRequest(), token);
            },
            new ReadPolicy(client.ReadInvoker.DeadlineForNewCall, attemptTimeout),
            CancellationToken.None
        );
        await harness.Clock.AdvanceToTimerAsync(attemptTimeout);
        await Wait.UntilTrueAsync(() => Volatile.Read(ref attempts) == 2 || connection.Channel.IsClosed);
        Assert.False(connection.Channel.IsClosed);

        change.SetResult();
        await Task.WhenAll(poll, read);
    }

    [Fact]
    public async Task Subscription_outlasts_a_brief_404()
    {
        await using var harness = await ClientHarness.StartAsync();
        var attempts = 0;
        harness.FakeMembers[0].HttpErrorSelector = method =>
            method == "Backup" && Interlocked.Increment(ref attempts) <= 2 ? HttpStatusCode.NotFound : null;

        await harness.Client.SkipBackoffsAsync(Subscribe(harness.Client).FirstAsync());

        Assert.Equal(3, attempts);
    }

    [Theory]
    [InlineData("There is no method /ordo.v1.SessionService/NextGroup.", "too old")]
    [InlineData("Bad gRPC response. HTTP status code: 404", null)]
    [InlineData("", null)]
    public void Only_the_error_of_a_member_shows_that_it_lacks_a_method(string detail, string? rejection)
    {
        var failure = new MemberCallException(new RpcException(new Status(StatusCode.Unimplemented, detail)));
        Assert.Equal(rejection is null, failure.ToRejectionOrNull() is null);
        var message = failure.ToRejectionOrNull()?.Message ?? failure.Message;
        Assert.Contains(rejection ?? "the proxy's route", message, StringComparison.Ordinal);
    }

    private static async Task<ClientHarness> StartAsync(int maxStreams)
    {
        var harness = await ClientHarness.StartAsync();
        var member = harness.FakeMembers[0];
        await member.StopAsync();
        member.MaxStreams = maxStreams;
        await member.StartGrpcServerAsync();
        return harness;
    }

    private static Task<ListSequencesResponse> PollAsync(OrdoClient client) =>
        client.ReadInvoker.InvokePollAsync(
            static (member, request, options) => member.Sequences.ListSequencesAsync(request, options),
            _ => new ListSequencesRequest(),
            PollWait,
            CancellationToken.None
        );

    /// <summary>The backup is the only response stream of a fake member.</summary>
    private static IAsyncEnumerable<BackupResponse> Subscribe(OrdoClient client) =>
        client.StreamInvoker.FollowAsync(member => member.Cluster.Backup(new BackupRequest()), CancellationToken.None);
}
