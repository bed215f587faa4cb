namespace Ordo.FaultInjector.Hostile;

/// <summary>How an attacker sends its requests. Its CPU limit decides how soon it reaches these numbers.</summary>
/// <param name="InFlight">The number of concurrent requests on each connection.</param>
/// <param name="PauseMs">The time between a reply and the next request.</param>
/// <param name="RampMs">The time between two new connections.</param>
internal sealed record Behavior(string Name, int ConnectionCount, int InFlight, int PauseMs = 0, int RampMs = 0)
{
    /// <summary>Sends one request at a time.</summary>
    public static Behavior Probe { get; } = new("probe", 1, 1);

    public static Behavior Flood { get; } = new("flood", 60, 150);

    public static Behavior Streams { get; } = new("streams", 50, 1_000, PauseMs: 1_000);

    public static Behavior Connections { get; } = new("connections", 15_000, 1, PauseMs: 3_000);

    /// <summary>Takes no replies. The connections open gradually, while the writer keeps changing the state.</summary>
    public static Behavior NeverRead { get; } = new("never-read", 1_000, 20, RampMs: 20);

    /// <summary>Withholds the last byte of each request.</summary>
    public static Behavior NeverFinish { get; } = new("never-finish", 2_000, 20);

    /// <summary>Gives up on each request after a few milliseconds.</summary>
    public static Behavior Cancel { get; } = new("cancel", 30, 10);

    /// <summary>Uses a new connection for each request.</summary>
    public static Behavior Reconnect { get; } = new("reconnect", 100, 1);

    public static IReadOnlyList<Behavior> All { get; } =
    [Probe, Flood, Streams, Connections, NeverRead, NeverFinish, Cancel, Reconnect];
}
