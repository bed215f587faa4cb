using System.Net;

namespace Ordo.Client.Connections;

/// <summary>The client's current connection, and the recent health of its member. It is thread-safe.</summary>
internal sealed class MemberConnection(Uri address, MemberChannel channel)
{
    // The client switches to another member after 3 or more consecutive "unavailable" replies that span at least 100
    // ms. A member that is only briefly overloaded therefore keeps its clients.
    private const int UnavailableResponseThreshold = 3;
    private static readonly TimeSpan UnavailableDurationThreshold = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private volatile bool _hasAnyCallSucceeded;
    private volatile int _consecutiveUnavailableCount;
    private TimeSpan _unavailableSince;

    public Uri Address { get; } = address;

    /// <summary>What the address resolved to, or null for a member in this process.</summary>
    public IPEndPoint? EndPoint { get; init; }
    public MemberChannel Channel { get; } = channel;

    /// <summary>Records that the member has processed a request.</summary>
    /// <returns>True for the first success on the connection, and for the first after an "unavailable" reply.</returns>
    public bool RecordSuccess()
    {
        if (_hasAnyCallSucceeded && _consecutiveUnavailableCount == 0)
        {
            return false;
        }

        lock (_lock)
        {
            _consecutiveUnavailableCount = 0;
            _hasAnyCallSucceeded = true;
            return true;
        }
    }

    /// <summary>Records an "unavailable" reply, and returns whether the client should fail over.</summary>
    public bool RecordUnavailable(TimeSpan now)
    {
        lock (_lock)
        {
            _unavailableSince = _consecutiveUnavailableCount == 0 ? now : _unavailableSince;
            _consecutiveUnavailableCount++;
            return _consecutiveUnavailableCount >= UnavailableResponseThreshold
                && now - _unavailableSince >= UnavailableDurationThreshold;
        }
    }
}
