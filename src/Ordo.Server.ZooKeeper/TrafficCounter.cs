namespace Ordo.Server.ZooKeeper;

/// <summary>The numbers of packets, and the latencies of the requests that have been answered.</summary>
internal record struct Traffic(long Requests, long Replies, long Events, double MinMs, double MaxMs, double TotalMs)
{
    public readonly long SentPackets => Replies + Events;

    public readonly double AverageMs => Replies == 0 ? 0 : Math.Round(TotalMs / Replies, digits: 4);
}

/// <summary>Counts the traffic of one connection or of the whole port. Any thread may use it.</summary>
internal sealed class TrafficCounter
{
    private readonly Lock _lock = new();
    private Traffic _traffic;

    public Traffic Read()
    {
        lock (_lock)
        {
            return _traffic;
        }
    }

    public void Reset()
    {
        lock (_lock)
        {
            _traffic = default;
        }
    }

    public void CountRequest()
    {
        lock (_lock)
        {
            _traffic.Requests++;
        }
    }

    public void CountEvent()
    {
        lock (_lock)
        {
            _traffic.Events++;
        }
    }

    public void CountReply(double latencyMs)
    {
        lock (_lock)
        {
            _traffic.MinMs = _traffic.Replies == 0 ? latencyMs : Math.Min(_traffic.MinMs, latencyMs);
            _traffic.MaxMs = Math.Max(_traffic.MaxMs, latencyMs);
            _traffic.TotalMs += latencyMs;
            _traffic.Replies++;
        }
    }
}
