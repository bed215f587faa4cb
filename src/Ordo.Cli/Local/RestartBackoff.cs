namespace Ordo.Cli.Local;

/// <summary>Delays the restart of a member that repeatedly exits soon after it starts.</summary>
internal sealed class RestartBackoff
{
    /// <summary>
    /// How long a member must run for its start to count as successful. A member with corrupt data runs for a second or
    /// two before it detects the corruption and exits.
    /// </summary>
    public static readonly TimeSpan MinHealthyUptime = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(100);

    private int _consecutiveFailures;

    /// <summary>
    /// Returns the delay before the next start. It is zero until the second consecutive failure, and then starts at 100
    /// ms and doubles each time.
    /// </summary>
    public TimeSpan NextDelay(TimeSpan uptime)
    {
        _consecutiveFailures = uptime < MinHealthyUptime ? _consecutiveFailures + 1 : 0;
        return _consecutiveFailures switch
        {
            < 2 => TimeSpan.Zero,
            < 11 => InitialDelay * (1 << (_consecutiveFailures - 2)),
            _ => MaxDelay,
        };
    }
}
