using System.Globalization;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Performs a workload's <see cref="Operation"/> once, through one client.</summary>
/// <param name="key">
/// The idempotency key, the name of the lock, or the name of the sequence if there are several. Otherwise, it is empty.
/// </param>
/// <returns>The ID or the offset, counted from 1. A lock has none.</returns>
internal delegate ValueTask<long?> Execute(string key);

/// <summary>Starts the servers of one system, and creates clients for its leader, if it has one.</summary>
internal abstract class ComparedSystem(string name) : ResourceOwner
{
    /// <summary>The memory that each server may use.</summary>
    public const int MemoryMebibytes = 2048;

    protected const int ClusterSize = 3;

    /// <summary>A system that does not answer for this long has failed.</summary>
    public static TimeSpan RequestTimeout { get; } = TimeSpan.FromMinutes(1);

    public string Name => name;

    /// <summary>How long a workload runs before it is measured.</summary>
    public virtual TimeSpan WarmUp => TimeSpan.FromSeconds(3);

    /// <summary>Lets a server in Go use its memory to collect garbage less often.</summary>
    protected static IReadOnlyDictionary<string, string> GoEnvironment { get; } =
        new Dictionary<string, string> { ["GOMEMLIMIT"] = $"{MemoryMebibytes * 9 / 10}MiB", ["GOGC"] = "400" };

    /// <summary>Returns whether the benchmark implements an operation for this system.</summary>
    public virtual bool Supports(Operation operation) =>
        operation is not (Operation.PlainId or Operation.DocumentNumber);

    /// <summary>Starts empty servers as child processes, and returns their version.</summary>
    public abstract Task<string> StartAsync(string directory, CancellationToken stop);

    /// <summary>Creates one of the workload's clients.</summary>
    public abstract Task<Execute> ConnectAsync(Workload workload, CancellationToken stop);

    /// <summary>Returns 100 random bytes, so that no system gains from compression.</summary>
    protected static byte[] CreateMessage()
    {
        var message = new byte[100];
        Random.Shared.NextBytes(message);
        return message;
    }

    protected static byte[][] CreateMessages(int count) => [.. Enumerable.Range(0, count).Select(_ => CreateMessage())];

    /// <summary>Returns the IDs of a batch from the counter's value after it.</summary>
    protected static long[] GetIdsEndingAt(long last, int count) =>
        [.. Enumerable.Range(1, count).Select(position => last - count + position)];

    /// <summary>Parses the number after the last hyphen.</summary>
    protected static long ParseSuffix(string text) =>
        long.Parse(text.AsSpan(text.LastIndexOf('-') + 1), CultureInfo.InvariantCulture);

    protected static void Ensure(bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }
}
