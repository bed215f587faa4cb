namespace Ordo.Cli.Local;

/// <summary>
/// How long to wait before a member is started again: not at all, unless it keeps ending as soon as it is started.
/// </summary>
internal sealed class RestartBackoff
{
    /// <summary>
    /// A shorter run is a failed start: a process takes a second or two to say that its directory is damaged.
    /// </summary>
    public static readonly TimeSpan MinHealthyUptime = TimeSpan.FromSeconds(5);

    public static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan InitialDelay = TimeSpan.FromMilliseconds(100);

    private int _consecutiveFailures;

    /// <summary>
    /// The wait after such a run: none after a long one or the first short one, then 100 ms, doubled each time.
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
