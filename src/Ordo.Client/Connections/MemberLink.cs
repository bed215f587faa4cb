namespace Ordo.Client.Connections;

/// <summary>The member that a client uses now, and whether it is of use. Safe for any number of threads.</summary>
internal sealed class MemberLink(Uri address, MemberChannel channel)
{
    // So many refusals in a row over so long a time, without an outcome for anybody: a busy member is free again
    // sooner.
    private const int RefusalsToLeave = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private volatile bool _isProven;
    private volatile int _refusals;
    private TimeSpan _refusesSince;

    public Uri Address { get; } = address;
    public MemberChannel Channel { get; } = channel;

    /// <summary>
    /// Notes that the member gave somebody an outcome; true when it is the first one, or ends refusals.
    /// </summary>
    public bool NoteOutcome()
    {
        if (_isProven && _refusals == 0)
        {
            return false;
        }

        lock (_lock)
        {
            _refusals = 0;
            _isProven = true;
            return true;
        }
    }

    /// <summary>
    /// Notes that the member did not do what it was asked; true when it does nothing for anybody, and is to be left.
    /// </summary>
    public bool NoteRefusal(TimeSpan now)
    {
        lock (_lock)
        {
            _refusesSince = _refusals == 0 ? now : _refusesSince;
            _refusals++;
            return _refusals >= RefusalsToLeave && now - _refusesSince >= Patience;
        }
    }
}
