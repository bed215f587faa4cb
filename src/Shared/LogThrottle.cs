namespace Ordo.Shared;

/// <summary>Limits how often a recurring problem is logged. This class is not thread-safe.</summary>
internal sealed class LogThrottle(TimeProvider clock)
{
    private static readonly TimeSpan SameMessageInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan NewMessageInterval = TimeSpan.FromSeconds(5);

    private string? _lastMessage;
    private long _lastLoggedAt;

    /// <summary>
    /// Returns the words before a message's first value, which starts at a digit, a colon or a quote. Each cause gets
    /// its own throttle, so that it cannot hide another. A client that varies the values cannot create more causes.
    /// </summary>
    public static string GetCause(string message) =>
        string.Concat(message.TakeWhile(character => !char.IsAsciiDigit(character) && character is not (':' or '\'')));

    /// <summary>Returns whether the message may be logged now. If so, records it as logged.</summary>
    public bool TryAcquireLogPermit(string message)
    {
        if (
            _lastMessage is not null
            && clock.GetElapsedTime(_lastLoggedAt)
                < (message == _lastMessage ? SameMessageInterval : NewMessageInterval)
        )
        {
            return false;
        }

        (_lastMessage, _lastLoggedAt) = (message, clock.GetTimestamp());
        return true;
    }
}
