using System.Collections.Concurrent;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Requests one number for each new random key, and remembers a sample of the keys.</summary>
internal sealed class KeyedLoad(ISequence sequence, bool isRegister, CancellationToken stop)
{
    /// <summary>The client combines the waiting requests of these callers into batches.</summary>
    private const int CallerCount = 1024;

    private const int SampleInterval = 10_000;

    private static readonly DateOnly Date = new(2026, 1, 1);

    private readonly ConcurrentDictionary<long, string> _sampledKeys = [];
    private long _count;

    /// <summary>The number of acknowledged keys.</summary>
    public long Count => Interlocked.Read(ref _count);

    public Task RunWhileAsync(Func<bool> condition) =>
        Task.WhenAll(Enumerable.Range(0, CallerCount).Select(_ => RunCallerAsync(condition)));

    /// <summary>Starts the load, and keeps it running until an operation has finished.</summary>
    public async Task RunDuringAsync(Func<Task> operation)
    {
        var running = RunOperationAsync();
        await Task.WhenAll(running, RunWhileAsync(() => !running.IsCompleted));

        async Task RunOperationAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(1), stop);
            await operation();
        }
    }

    public Task RetryOldestKeyAsync() => RetryAsync(1);

    /// <summary>Checks that the sampled keys return their numbers, and that each key has used exactly one.</summary>
    public async Task VerifyAsync()
    {
        foreach (var ids in _sampledKeys.Keys.Chunk(100))
        {
            await Task.WhenAll(ids.Select(RetryAsync));
        }

        var lastId = await IssueAsync();
        if (lastId != Count)
        {
            throw new CommandException($"{Count:N0} keys have used {lastId:N0} numbers.");
        }

        Console.Out.WriteLine($"All {_sampledKeys.Count:N0} sampled keys of {Count:N0} returned their numbers.");
    }

    private async Task RunCallerAsync(Func<bool> condition)
    {
        while (condition())
        {
            await IssueAsync();
        }
    }

    private async ValueTask<long> IssueAsync()
    {
        var key = Guid.NewGuid().ToString();
        var id = await SendAsync(key);
        Interlocked.Increment(ref _count);
        if (id % SampleInterval == 1)
        {
            _sampledKeys[id] = key;
        }

        return id;
    }

    private async Task RetryAsync(long id)
    {
        var repeatedId = await SendAsync(_sampledKeys[id]);
        if (repeatedId != id)
        {
            throw new CommandException($"The key of the number {id} got the second number {repeatedId}.");
        }
    }

    private async ValueTask<long> SendAsync(string key) =>
        isRegister
            ? (await sequence.NextNumberAsync(Date, key, cancellationToken: stop)).Id
            : await sequence.NextAsync(key, stop);
}
