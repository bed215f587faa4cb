namespace Ordo.Server.Runtime;

/// <summary>Whether something that keeps happening is worth a line again. For one thread at a time.</summary>
internal sealed class LogThrottle(TimeProvider time)
{
    private static readonly TimeSpan SameMessageInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan NewMessageInterval = TimeSpan.FromSeconds(5);

    private string? _lastMessage;
    private long _lastLoggedAt;

    /// <summary>Whether this reason is to be told now; then it counts as told.</summary>
    public bool TryAcquireLogPermit(string message)
    {
        if (
            _lastMessage is not null
            && time.GetElapsedTime(_lastLoggedAt) < (message == _lastMessage ? SameMessageInterval : NewMessageInterval)
        )
        {
            return false;
        }

        (_lastMessage, _lastLoggedAt) = (message, time.GetTimestamp());
        return true;
    }
}
