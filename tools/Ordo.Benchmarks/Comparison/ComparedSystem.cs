using Ordo.Cli.Bench;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A task that each system performs in its own usual way.</summary>
internal enum Workload
{
    /// <summary>Gets the next value of one counter.</summary>
    Ids,

    /// <summary>Gets the next value of one counter, and stores a new idempotency key.</summary>
    Keyed,

    /// <summary>Gets a document number with a new idempotency key, and records it in a register.</summary>
    Numbers,

    /// <summary>Like <see cref="Keyed"/>, but each caller has its own client and connection.</summary>
    Clients,

    /// <summary>Like <see cref="Keyed"/>, but over TLS and as a user with limited permissions.</summary>
    Secured,

    /// <summary>Increments one counter with a <see cref="LoadTool"/>, over HTTP/1.1 or Redis's protocol.</summary>
    Http,

    /// <summary>Requests the liveness endpoint with a <see cref="LoadTool"/>. This writes nothing.</summary>
    Health,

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

    /// <summary>Whether the servers require TLS and credentials, and run only <see cref="Workload.Secured"/>.</summary>
    public bool IsSecured { get; init; }

    protected static byte[] Payload { get; } = new byte[100];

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

    /// <summary>Replaces <see cref="PrepareAsync"/> for the workloads that use a <see cref="LoadTool"/>.</summary>
    public virtual Task<LoadTool?> PrepareToolAsync(Workload workload, string name, CancellationToken stop) =>
        Task.FromResult<LoadTool?>(null);

    /// <summary>Frees the memory that a run has filled. This is not measured.</summary>
    public virtual Task CleanUpAsync(Workload workload, string name, CancellationToken stop) => Task.CompletedTask;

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
