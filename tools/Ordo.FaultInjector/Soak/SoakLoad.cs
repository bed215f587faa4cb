using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Requests document numbers with keys at a fixed rate, and catches up after each outage.</summary>
/// <remarks>These requests are too many for the <see cref="History"/>, so this class checks their numbers.</remarks>
internal sealed class SoakLoad(ISequence sequence)
{
    public const string SequenceName = "soak";

    private const int NumbersPerSecond = 3_000;
    private const int BurstSize = 100;
    private const int ConcurrentBurstCount = 10;

    private static readonly DateOnly Date = new(2026, 1, 1);

    /// <summary>The IDs of each completed burst, by the index of the burst.</summary>
    private readonly ConcurrentDictionary<int, long[]> _bursts = [];

    private readonly ConcurrentQueue<double> _latenciesMs = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private int _lastBurstIndex = -1;

    public static SequenceOptions Definition => new() { Format = "INV-{yyyy}-{id}", Period = NumberPeriod.Year };

    public long Count => (long)_bursts.Count * BurstSize;

    public List<Task> StartSenders(Task until) =>
        [.. Enumerable.Range(0, ConcurrentBurstCount).Select(_ => SendBurstsAsync(until))];

    /// <summary>Returns how many milliseconds each burst since the last call took, in ascending order.</summary>
    public List<double> DrainLatencies()
    {
        List<double> latencies = [];
        while (_latenciesMs.TryDequeue(out var latency))
        {
            latencies.Add(latency);
        }

        latencies.Sort();
        return latencies;
    }

    /// <summary>Throws unless the numbers are exactly 1 to N, and returns N.</summary>
    public long CheckNumbers()
    {
        foreach (var (index, id) in _bursts.Values.SelectMany(ids => ids).Order().Index())
        {
            if (id != index + 1)
            {
                throw new InvalidDataException($"The load has a gap or a duplicate. After {index}, it got {id}.");
            }
        }

        return Count;
    }

    private async Task SendBurstsAsync(Task end)
    {
        while (!end.IsCompleted)
        {
            var burst = Interlocked.Increment(ref _lastBurstIndex);
            var wait = TimeSpan.FromSeconds((double)burst * BurstSize / NumbersPerSecond) - _clock.Elapsed;
            if (wait > TimeSpan.Zero)
            {
                await Task.Delay(wait);
            }

            var start = _clock.Elapsed;
            _bursts[burst] = await Task.WhenAll(Enumerable.Range(0, BurstSize).Select(item => SendAsync(burst, item)));
            _latenciesMs.Enqueue((_clock.Elapsed - start).TotalMilliseconds);
            await RetryOldKeyAsync(Random.Shared.Next(burst + 1), Random.Shared.Next(BurstSize));
        }
    }

    private async Task RetryOldKeyAsync(int burst, int item)
    {
        if (_bursts.TryGetValue(burst, out var ids) && await SendAsync(burst, item) is var id && id != ids[item])
        {
            throw new InvalidDataException($"The key of the number {ids[item]} got the second number {id}.");
        }
    }

    private async Task<long> SendAsync(int burst, int item)
    {
        // The keys look random to the members, but need not be stored here.
        var hash = SHA256.HashData(BitConverter.GetBytes(((long)burst * BurstSize) + item));
        var key = new Guid(hash.AsSpan(0, 16)).ToString();
        return (await sequence.NextNumberAsync(Date, key)).Id;
    }
}
