namespace Ordo.Benchmarks.Comparison;

/// <summary>What a request does. Each system implements it in its own way.</summary>
internal enum Operation
{
    /// <summary>Gets the next value of one counter, and stores nothing else.</summary>
    PlainId,

    /// <summary>Stores a new idempotency key, and gets the next value of one counter in the same atomic step.</summary>
    KeyedId,

    /// <summary>
    /// Gets the next invoice number of a year, and stores its register entry with an idempotency key.
    /// </summary>
    DocumentNumber,

    /// <summary>Appends a message to one log, and gets its offset.</summary>
    Publish,

    /// <summary>Acquires a free lock, and then releases it. Both steps are durable.</summary>
    Lock,
}

/// <param name="Clients">The number of clients. They share no connection and no batch.</param>
/// <param name="CallersPerClient">The number of concurrent requests for which each client is set up.</param>
/// <param name="FixedRate">The requests per second, or null if each caller sends one request after another.</param>
internal sealed record Workload(
    string Name,
    Operation Operation,
    int Clients,
    int CallersPerClient,
    int? FixedRate = null
)
{
    public static Workload Plain { get; } = new("plain", Operation.PlainId, Clients: 1, CallersPerClient: 256);

    public static Workload Keyed { get; } = new("keyed", Operation.KeyedId, Clients: 1, CallersPerClient: 256);

    public static DateOnly DocumentDate { get; } = new(2026, 12, 31);

    /// <summary>All workloads. Those that share a name are selected together.</summary>
    public static IReadOnlyList<Workload> All { get; } =
    [
        Plain,
        new("plain-4096", Operation.PlainId, Clients: 1, CallersPerClient: 4096),
        new("documents", Operation.DocumentNumber, Clients: 1, CallersPerClient: 256),
        Keyed,
        new("one-caller", Operation.KeyedId, Clients: 1, CallersPerClient: 1),
        new("clients", Operation.KeyedId, Clients: 64, CallersPerClient: 1),
        new("messages", Operation.Publish, Clients: 1, CallersPerClient: 256),
        new("locks", Operation.Lock, Clients: 1, CallersPerClient: 256),
        Keyed with
        {
            Name = "latency",
            FixedRate = 1000,
        },
        CreateTraced(Plain),
        CreateTraced(Keyed),
        Plain with
        {
            Name = "sequences",
            Variant = "1,000",
            Sequences = 1000,
            Baseline = Plain with { Name = "sequences", Variant = "1" },
        },
    ];

    /// <summary>
    /// The workload to which this one is compared on the same build of Ordo, or null to compare the systems.
    /// </summary>
    public Workload? Baseline { get; init; }

    /// <summary>Distinguishes the workloads that share a name.</summary>
    public string? Variant { get; init; }

    /// <summary>Whether the trace of each request is sampled, or null if the application has no tracing.</summary>
    public bool? IsSampled { get; init; }

    /// <summary>The number of sequences over which plain IDs are spread.</summary>
    public int Sequences { get; init; } = 1;

    public string Label => Variant is null ? Name : $"{Name} ({Variant})";

    public int Callers => Clients * CallersPerClient;

    public bool HasIdempotencyKeys => Operation is Operation.KeyedId or Operation.DocumentNumber;

    /// <summary>Returns the key of a caller's next request.</summary>
    public string CreateKey(int caller) =>
        Operation switch
        {
            _ when HasIdempotencyKeys => Guid.NewGuid().ToString(),
            Operation.Lock => $"lock-{caller}",
            _ => "",
        };

    private static Workload CreateTraced(Workload ids)
    {
        var unsampled = ids with { Name = "traced", Variant = $"{ids.Name}, unsampled", IsSampled = false };
        return unsampled with { Variant = $"{ids.Name}, sampled", IsSampled = true, Baseline = unsampled };
    }
}
