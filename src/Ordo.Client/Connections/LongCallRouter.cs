namespace Ordo.Client.Connections;

/// <summary>Keeps long polls and response streams from using all streams of a connection. It is thread-safe.</summary>
/// <remarks>
/// A member allows enough streams for all waits of a client, but a proxy usually allows only about 100. The long calls
/// that do not fit go over extra connections to the same address. A proxy may forward each of those to another member,
/// so each has its own <see cref="StallDetector"/> and fails on its own. All of them end with the main connection.
/// </remarks>
/// <param name="connect">Creates an extra connection without blocking.</param>
internal sealed class LongCallRouter(MemberConnection main, Func<MemberConnection> connect) : IDisposable
{
    private const int MinReservedStreams = 32;

    private readonly Lock _lock = new();
    private readonly List<MemberConnection> _extras = [];
    private bool _isDisposed;

    /// <summary>Returns how many long calls may share a connection. Probes, reads and writes need the rest.</summary>
    public static int GetCapacity(int maxStreams)
    {
        var reserved = Math.Max(maxStreams / 10, Math.Min(maxStreams / 2, MinReservedStreams));
        return Math.Max(1, maxStreams - reserved);
    }

    /// <summary>Chooses a connection, and calls its <see cref="MemberChannel.BeginLongCall"/>.</summary>
    public MemberConnection BeginLongCall()
    {
        var capacity = GetCapacity(main.Channel.MaxStreams);
        lock (_lock)
        {
            var chosen = _isDisposed || main.Channel.LongCallCount < capacity ? main : FindOrAddExtra(capacity);
            chosen.Channel.BeginLongCall();
            return chosen;
        }
    }

    public void Dispose()
    {
        List<MemberConnection> extras;
        lock (_lock)
        {
            _isDisposed = true;
            extras = [.. _extras];
        }

        extras.ForEach(extra => extra.Channel.Dispose());
    }

    private MemberConnection FindOrAddExtra(int capacity)
    {
        _extras.RemoveAll(extra => extra.Channel.IsClosed);
        if (_extras.Find(extra => extra.Channel.LongCallCount < capacity) is { } existing)
        {
            return existing;
        }

        _extras.Add(connect());
        return _extras[^1];
    }
}
