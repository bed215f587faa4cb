using Ordo.Cli.Bench;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A task that each system performs in its own usual way. Every request is a durable write.</summary>
internal enum Workload
{
    /// <summary>Gets the next value of one counter.</summary>
    Ids,

    /// <summary>Gets the next value of one counter, and stores a new idempotency key.</summary>
    Keyed,

    /// <summary>Gets the next value of one counter over HTTP/1.1.</summary>
    Http,

    /// <summary>Appends a message of 100 bytes to one log.</summary>
    Messages,

    /// <summary>Acquires and releases the caller's own lock.</summary>
    Locks,

    /// <summary>Overwrites the caller's own node or key with 100 bytes.</summary>
    Tree,
}

/// <summary>Sends one request for the caller with this index.</summary>
/// <returns>The ID in the response, counted from 1 in each run, or null if the response has no such ID.</returns>
internal delegate ValueTask<long?> SendRequest(int caller);

/// <summary>The running servers of one system, and a client that sends all writes to their leader.</summary>
internal abstract class ComparedSystem(string name) : IAsyncDisposable
{
    protected const int MemberCount = 3;

    public string Name => name;

    protected static byte[] Payload { get; } = new byte[100];

    protected static HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Starts the servers, and returns their version. Disposal is required even if this fails.</summary>
    public abstract Task<string> StartAsync(string directory, CancellationToken stop);

    /// <summary>Does the setup for one run, which is not measured.</summary>
    /// <param name="name">A name that no earlier run has used, for the run's counter, table or keys.</param>
    /// <returns>Null if the system has no equivalent of the workload.</returns>
    public abstract Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    );

    public abstract MemberResourceUsage GetResourceUsage();

    public abstract ValueTask DisposeAsync();

    protected static string NewKey() => Guid.NewGuid().ToString();

    protected static MemberResourceUsage GetCpuUsage(IEnumerable<int> processIds) =>
        new(DiskFlushCount: null, MemberResourceUsage.SumProcessCpuTime(processIds), AllocatedBytes: null);

    protected static SendRequest WithoutId(Func<int, Task> send) =>
        async caller =>
        {
            await send(caller);
            return null;
        };
}
