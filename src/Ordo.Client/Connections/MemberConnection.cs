namespace Ordo.Client.Connections;

/// <summary>The member that a client uses now, and whether it is of use. Safe for any number of threads.</summary>
internal sealed class MemberConnection(Uri address, MemberChannel channel)
{
    // So many refusals in a row over so long a time, without an outcome for anybody: a busy member is free again
    // sooner.
    private const int UnavailableResponseThreshold = 3;
    private static readonly TimeSpan UnavailableDurationThreshold = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private volatile bool _hasAnyCallSucceeded;
    private volatile int _consecutiveUnavailableCount;
    private TimeSpan _unavailableSince;

    public Uri Address { get; } = address;
    public MemberChannel Channel { get; } = channel;

    /// <summary>
    /// Notes that the member gave somebody an outcome; true when it is the first one, or ends refusals.
    /// </summary>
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

    /// <summary>
    /// Notes that the member did not do what it was asked; true when it does nothing for anybody, and is to be left.
    /// </summary>
    public bool RecordUnavailableAndCheckThreshold(TimeSpan now)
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
