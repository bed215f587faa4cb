using Ordo.Primitives;
using Ordo.Shared;

namespace Ordo.Systems.Shared.Hosting;

/// <summary>Prints why a server has dropped a message or a connection. This class is thread-safe.</summary>
/// <remarks>Anyone can cause such a line, so each cause is printed only every few seconds.</remarks>
internal sealed class RejectionLog(Action<string> print, TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, LogThrottle> _throttlesByCause = [];

    /// <summary>The log of the code that all servers in this process share.</summary>
    public static RejectionLog Shared { get; } = new(Console.Error.WriteLine, TimeProvider.System);

    /// <param name="subject">The start of the line, which says what was dropped.</param>
    /// <param name="reason">A client's text may appear only after the <see cref="LogThrottle.GetCause"/>.</param>
    public void Report(string subject, string reason)
    {
        var line = $"{subject} {reason}";
        var cause = LogThrottle.GetCause(reason);
        lock (_lock)
        {
            if (!_throttlesByCause.TryGetValue(cause, out var throttle))
            {
                _throttlesByCause[cause] = throttle = new LogThrottle(clock);
            }

            if (!throttle.TryAcquireLogPermit(line))
            {
                return;
            }
        }

        print(LineSanitizer.Sanitize(line));
    }
}
