using System.Diagnostics;
using System.Text;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>One timed run. Each caller makes at least one call, and starts no further call after the time.</summary>
/// <param name="Name">The sequence, topic or node, or the prefix of the locks or of the listed sequences.</param>
/// <param name="InputLength">The length of each call's key or data, or 0 if it has none.</param>
internal sealed record Slice(string Feature, string Name, int Callers, int Size, int InputLength, double Seconds);

/// <param name="Seconds">The time until the last call had ended.</param>
/// <param name="Results">What each call returned.</param>
internal sealed record SliceResult(double Seconds, long[] Results);

/// <summary>The arguments of one call.</summary>
internal readonly record struct Request(string Name, int Size, int Caller, long Index, string Input)
{
    public string Path => $"/{Name}";

    public string OwnPath => $"/{Name}/{Caller}";

    public string LockName => $"{Name}-{Caller}";

    public string Consumer => $"consumer-{Index}";

    public byte[] Data => Encoding.ASCII.GetBytes(Input);
}

/// <summary>Makes one call, and returns the result that <see cref="Feature.All"/> describes.</summary>
internal delegate Task<long> Call(Request request);

/// <summary>Makes calls through one interface.</summary>
internal interface IDriver
{
    bool Offers(Feature feature);

    Task<SliceResult> RunAsync(Slice slice);
}

/// <summary>A driver whose callers are tasks of this process.</summary>
internal abstract class TaskDriver(Inputs inputs) : IDriver
{
    protected virtual int MaxCallers => int.MaxValue;

    public bool Offers(Feature feature) => FindCall(feature.Name) is not null;

    public async Task<SliceResult> RunAsync(Slice slice)
    {
        var call = FindCall(slice.Feature)!;
        var lastIndex = -1L;
        var clock = Stopwatch.StartNew();
        var callers = Enumerable.Range(0, Math.Min(slice.Callers, MaxCallers));
        var results = await Task.WhenAll(callers.Select(caller => Task.Run(() => RepeatAsync(caller))));
        return new SliceResult(clock.Elapsed.TotalSeconds, [.. results.SelectMany(ofCaller => ofCaller)]);

        async Task<List<long>> RepeatAsync(int caller)
        {
            List<long> ofCaller = [];
            do
            {
                var index = Interlocked.Increment(ref lastIndex);
                var input = slice.InputLength > 0 ? inputs.GetText(index, slice.InputLength) : "";
                ofCaller.Add(await call(new Request(slice.Name, slice.Size, caller, index, input)));
            } while (clock.Elapsed.TotalSeconds < slice.Seconds);

            return ofCaller;
        }
    }

    /// <summary>Returns null if the interface does not offer the feature.</summary>
    protected abstract Call? FindCall(string feature);

    /// <summary>Adds up the items of all pages. The first page is read after the empty text.</summary>
    protected static async Task<long> CountPagedAsync(Func<string, Task<(int Count, string? NextAfter)>> readPage)
    {
        var total = 0L;
        var after = "";
        do
        {
            (var count, after) = await readPage(after);
            total += count;
        } while (!string.IsNullOrEmpty(after));

        return total;
    }
}
