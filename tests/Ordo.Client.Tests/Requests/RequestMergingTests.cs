using System.Collections.Concurrent;
using Ordo.Client.Tests.Fakes;

namespace Ordo.Client.Tests.Requests;

/// <summary>Concurrent requests for one ID share an item, but each keeps its own outcome.</summary>
public sealed class RequestMergingTests : IAsyncLifetime
{
    /// <summary>The client cannot connect before this task completes, so all earlier calls share a frame.</summary>
    private readonly TaskCompletionSource _mayConnect = new();

    private readonly ConcurrentQueue<(ulong Number, uint IdCount)> _receivedItems = new();
    private ClientHarness _harness = null!;

    private FakeMember Member => _harness.FakeMembers[0];

    private ISequence Orders => _harness.Client.GetSequence("orders");

    public async ValueTask InitializeAsync()
    {
        _harness = await ClientHarness.StartAsync();
        Member.BeforeUnaryCallHook = _ => _mayConnect.Task;
        Member.OnNextIdRequestReceived = item =>
            _receivedItems.Enqueue(
                (item.RequestNumber, Math.Max(item.Next?.Count ?? (uint)item.NextGroup.Requests.Count, 1))
            );
    }

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Fact]
    public async Task Range_is_divided_in_the_order_of_the_calls()
    {
        CreateOrders(start: 100, step: 10);
        var calls = StartCalls(3);
        _mayConnect.SetResult();

        var ids = await Task.WhenAll(calls);
        Assert.Equal([100, 110, 120], ids);
        Assert.Equal([(1UL, 3U)], _receivedItems);
    }

    [Fact]
    public async Task Different_requests_are_not_merged()
    {
        Task[] calls =
        [
            .. StartCalls(1),
            Orders.NextAsync(idempotencyKey: "k").AsTask(),
            .. StartCalls(1),
            Orders.NextRangeAsync(2).AsTask(),
            .. StartCalls(1),
            _harness.Client.GetSequence("orders", mustExist: true).NextAsync().AsTask(),
            .. StartCalls(1),
            Orders.WithFence(new LockFence("job", 1)).NextAsync().AsTask(),
        ];
        _mayConnect.SetResult();

        await Task.WhenAll(calls);
        Assert.Equal(calls.Length, _receivedItems.Count);
    }

    [Theory]
    [InlineData(NextIdRequestHandling.ApplyAndDisconnect)]
    [InlineData(NextIdRequestHandling.ApplyAndReplyOutcomeUnknown)]
    [InlineData(NextIdRequestHandling.ReplyUnavailable)]
    internal async Task Group_takes_effect_once_after_a_failed_attempt(NextIdRequestHandling firstAttempt)
    {
        HandleFirstItem(firstAttempt);
        var calls = StartCalls(3);
        _mayConnect.SetResult();

        Assert.Equal([1, 2, 3], (await _harness.Client.SkipBackoffsAsync(Task.WhenAll(calls))).Order());
        Assert.Equal(3, _harness.Cluster.GetIssuedIdCount("orders"));
    }

    [Theory]
    [InlineData(NextIdRequestHandling.ApplyAndDisconnect)]
    [InlineData(NextIdRequestHandling.ApplyAndReplyOutcomeUnknown)]
    internal async Task Error_within_a_group_is_final_and_certain_even_after_an_attempt_in_doubt(
        NextIdRequestHandling firstAttempt
    )
    {
        HandleFirstItem(firstAttempt);
        var calls = Enumerable.Range(0, 4).Select(key => Orders.NextAsync($"{key}").AsTask()).ToList();
        _mayConnect.SetResult();

        var ids = await _harness.Client.SkipBackoffsAsync(Task.WhenAll(calls[0], calls[2], calls[3]));

        Assert.Equal([1, 2, 3], ids);
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => calls[1]);
        Assert.Equal(OrdoErrorCode.QuotaExceeded, rejection.ErrorCode);
        Assert.Equal([(1UL, 4U), (1UL, 4U)], _receivedItems);
    }

    [Fact]
    public async Task Discarded_result_within_a_group_is_an_unknown_outcome()
    {
        Member.NextIdReplyOverride = item =>
        {
            var problem = FakeCluster.CreateErrorReply(item, OrdoErrorCode.ResponseDiscarded).Problem;
            Protocol.V1.NextGroupResult[] results =
            [
                .. item.NextGroup.Requests.Select(_ => new Protocol.V1.NextGroupResult { Problem = problem }),
            ];
            return new()
            {
                RequestNumber = item.RequestNumber,
                NextGroup = new() { Results = { results } },
            };
        };
        var calls = Enumerable.Range(0, 3).Select(key => Orders.NextAsync($"{key}").AsTask()).ToList();
        _mayConnect.SetResult();

        await Assert.AllAsync(calls, call => Assert.ThrowsAsync<OrdoOutcomeUnknownException>(() => call));
        Assert.Single(_receivedItems);
    }

    [Fact]
    public async Task No_ID_is_lost_or_repeated_while_groups_are_split_and_merged_again()
    {
        var random = new ThreadSafeRandom(TestSeed.Get());
        var remainingFaults = 60;
        NextIdRequestHandling[] handlings =
        [
            NextIdRequestHandling.Apply,
            NextIdRequestHandling.ReplyUnavailable,
            NextIdRequestHandling.ReplyUnavailable,
            NextIdRequestHandling.ApplyAndReplyOutcomeUnknown,
            NextIdRequestHandling.ApplyAndDisconnect,
        ];
        Member.NextIdHandlingSelector = _ =>
            handlings[Interlocked.Decrement(ref remainingFaults) < 0 ? 0 : random.Next(handlings.Length)];
        _mayConnect.SetResult();

        var ids = new long[1000];
        var calls = Parallel.ForAsync(
            0,
            ids.Length,
            new ParallelOptions { MaxDegreeOfParallelism = 20 },
            async (index, token) => ids[index] = await Orders.NextAsync(token)
        );
        await _harness.Client.SkipBackoffsAsync(calls);

        Assert.Equal(Enumerable.Range(1, ids.Length).Select(id => (long)id), ids.Order());
        Assert.Equal(ids.Length, _harness.Cluster.GetIssuedIdCount("orders"));
    }

    [Fact]
    public async Task Last_IDs_of_a_sequence_are_issued_even_if_the_group_needs_more()
    {
        CreateOrders(start: long.MaxValue - 1, step: 1);
        var calls = StartCalls(5);
        _mayConnect.SetResult();

        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() =>
            _harness.Client.SkipBackoffsAsync(Task.WhenAll(calls))
        );
        Assert.Equal(OrdoErrorCode.Exhausted, rejection.ErrorCode);
        var ids = await Task.WhenAll(calls.Where(call => call.IsCompletedSuccessfully));
        Assert.Equal([long.MaxValue - 1, long.MaxValue], ids);
        Assert.Equal([(1UL, 5U), (2UL, 1U), (3UL, 1U), (4UL, 1U), (5UL, 1U), (6UL, 1U)], _receivedItems);
    }

    [Fact]
    public async Task Quota_does_not_split_a_group_whose_earlier_attempt_may_have_been_executed()
    {
        HandleFirstItem(NextIdRequestHandling.ApplyAndReplyOutcomeUnknown);
        Member.NextIdReplyOverride = item =>
            _receivedItems.Count == 2 ? FakeCluster.CreateErrorReply(item, OrdoErrorCode.QuotaExceeded) : null;
        var calls = StartCalls(3);
        _mayConnect.SetResult();

        var ids = await _harness.Client.SkipBackoffsAsync(Task.WhenAll(calls));

        Assert.Equal([1, 2, 3], ids);
        Assert.Equal([(1UL, 3U), (1UL, 3U), (1UL, 3U)], _receivedItems);
    }

    private List<Task<long>> StartCalls(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => Orders.NextAsync().AsTask())];

    private void HandleFirstItem(NextIdRequestHandling handling)
    {
        var itemCount = 0;
        Member.NextIdHandlingSelector = _ =>
            Interlocked.Increment(ref itemCount) == 1 ? handling : NextIdRequestHandling.Apply;
    }

    private void CreateOrders(long start, long step) =>
        _harness.Cluster.CreateSequence(
            new Protocol.V1.CreateSequenceRequest
            {
                Name = "orders",
                Start = start,
                Step = step,
            }
        );
}
