using System.Collections.Concurrent;
using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.Failover;

/// <summary>Requests the IDs of a new sequence while a test injects faults, and then checks them.</summary>
internal sealed class IdLoad : IDisposable
{
    private readonly ConcurrentQueue<Call> _calls = new();
    private readonly int[] _callCounts;
    private readonly List<Task> _loops;
    private volatile bool _isStopping;

    /// <summary>Starts one loop for each caller. A caller is a function that requests one ID.</summary>
    public IdLoad(IReadOnlyList<Func<ValueTask<long>>> callers)
    {
        _callCounts = new int[callers.Count];
        _loops = [.. callers.Select((caller, index) => Task.Run(() => RepeatAsync(caller, index)))];
    }

    public int IdCount => _calls.Count;

    /// <summary>Creates callers that try the members in turn, with a new idempotency key for each ID.</summary>
    public static IReadOnlyList<Func<ValueTask<long>>> CreateHttpCallers(
        int count,
        IReadOnlyList<MemberHttpClient> members,
        string sequence
    )
    {
        return [.. Enumerable.Range(0, count).Select(CreateCaller)];

        Func<ValueTask<long>> CreateCaller(int index) => () => NextOverHttpAsync(members, index, sequence);
    }

    /// <summary>Waits until every caller has started and completed this many further calls.</summary>
    public async Task WaitForCallsAsync(int count)
    {
        // A caller's current call has already started, so it does not count.
        var targets = Array.ConvertAll(_callCounts, completed => completed + 1 + count);
        await WaitUntilAsync($"each caller has {count} new IDs", () =>
            _callCounts.Zip(targets).All(caller => caller.First >= caller.Second)
        );
    }

    /// <summary>Waits for a condition, but throws as soon as a caller has failed.</summary>
    public async Task WaitUntilAsync(string description, Func<bool> condition)
    {
        await Eventually.TrueAsync(description, () => _loops.Exists(loop => loop.IsFaulted) || condition());
        await Task.WhenAll(_loops.Where(loop => loop.IsFaulted));
    }

    /// <summary>Asserts that no call failed, and that the IDs are unique, gap-free and in real-time order.</summary>
    public async Task StopAndCheckAsync(long firstId = 1)
    {
        _isStopping = true;
        await Task.WhenAll(_loops);

        var expectedId = firstId;
        var latestStart = long.MinValue;
        foreach (var call in _calls.OrderBy(call => call.Id))
        {
            Assert.Equal(expectedId++, call.Id);
            Assert.True(call.CompletedAt >= latestStart, $"ID {call.Id} was returned before a lower ID was requested.");
            latestStart = Math.Max(latestStart, call.StartedAt);
        }
    }

    public void Dispose() => _isStopping = true;

    private async Task RepeatAsync(Func<ValueTask<long>> caller, int index)
    {
        while (!_isStopping)
        {
            var startedAt = Stopwatch.GetTimestamp();
            var id = await caller();
            _calls.Enqueue(new Call(id, startedAt, Stopwatch.GetTimestamp()));
            Interlocked.Increment(ref _callCounts[index]);
        }
    }

    private static async ValueTask<long> NextOverHttpAsync(
        IReadOnlyList<MemberHttpClient> members,
        int memberIndex,
        string sequence
    )
    {
        var key = $"{Guid.NewGuid():N}";
        MemberHttpResponse? response = null;
        await Eventually.TrueAsync(
            () => $"a final response for the key {key}, not {response}",
            async () =>
            {
                response = await members[memberIndex++ % members.Count].TryNextIdsAsync(sequence, key);
                return response is { IsRetryable: false };
            }
        );
        return response!.FirstIssuedId;
    }

    private readonly record struct Call(long Id, long StartedAt, long CompletedAt);
}
