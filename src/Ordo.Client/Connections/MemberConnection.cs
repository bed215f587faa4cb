namespace Ordo.Client.Connections;

/// <summary>The member that a client uses now, and whether it is of use. Safe for any number of threads.</summary>
internal sealed class MemberConnection(Uri address, MemberChannel channel)
{
    // So many refusals in a row over so long a time, without an outcome for anybody: a busy member is free again
    // sooner.
    private const int MaxUnavailableResponses = 3;
    private static readonly TimeSpan UnavailableTimeout = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private volatile bool _hasSucceeded;
    private volatile int _unavailableCount;
    private TimeSpan _unavailableSince;

    public Uri Address { get; } = address;
    public MemberChannel Channel { get; } = channel;

    /// <summary>
    /// Notes that the member gave somebody an outcome; true when it is the first one, or ends refusals.
    /// </summary>
    public bool RecordSuccess()
    {
        if (_hasSucceeded && _unavailableCount == 0)
        {
            return false;
        }

        lock (_lock)
        {
            _unavailableCount = 0;
            _hasSucceeded = true;
            return true;
        }
    }

    /// <summary>
    /// Notes that the member did not do what it was asked; true when it does nothing for anybody, and is to be left.
    /// </summary>
    public bool RecordUnavailable(TimeSpan now)
    {
        lock (_lock)
        {
            _unavailableSince = _unavailableCount == 0 ? now : _unavailableSince;
            _unavailableCount++;
            return _unavailableCount >= MaxUnavailableResponses && now - _unavailableSince >= UnavailableTimeout;
        }
    }
}
