namespace Ordo.Server.ZooKeeper;

/// <summary>Measures a connection's requests for the <see cref="FourLetterCommands"/>.</summary>
/// <remarks>Only the connection's own task calls the methods. Any thread may read the properties.</remarks>
internal sealed class ConnectionStatistics(TrafficCounter portTraffic, TimeProvider clock)
{
    /// <summary>The timestamps of the unanswered requests. Each reply belongs to the oldest one.</summary>
    private readonly Queue<long> _arrivals = [];

    public DateTimeOffset ConnectedAt { get; } = clock.GetUtcNow();

    public TrafficCounter Traffic { get; } = new();

    public int OutstandingRequests => _arrivals.Count;

    public void OnRequest()
    {
        _arrivals.Enqueue(clock.GetTimestamp());
        Traffic.CountRequest();
        portTraffic.CountRequest();
    }

    public void OnReply()
    {
        var latencyMs = clock.GetElapsedTime(_arrivals.Dequeue()).TotalMilliseconds;
        Traffic.CountReply(latencyMs);
        portTraffic.CountReply(latencyMs);
    }

    public void OnEvent()
    {
        Traffic.CountEvent();
        portTraffic.CountEvent();
    }
}
