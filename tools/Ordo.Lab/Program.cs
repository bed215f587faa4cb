using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using Ordo.Primitives;
using Ordo.Simulation;

[assembly: SupportedOSPlatform("browser")]

namespace Ordo.Lab;

/// <summary>
/// The methods that the page calls. Times are simulated microseconds, and recordings are JSON from
/// <see cref="ExperimentRecorder"/>.
/// </summary>
internal static partial class Program
{
    private const int MaxVersionStringLength = 20; // This keeps a prefix of the commit hash.

    private static ExperimentRecorder? _recorder;

    private static void Main()
    {
        // There is nothing to do at startup, because the web page drives the simulation by calling the exported
        // methods.
    }

    /// <summary>Starts a new simulation.</summary>
    /// <param name="faults">The faults to schedule, such as <c>12500000 kill-2, 14000000 start-2</c>.</param>
    /// <returns>The build version. URLs include it, because another build may run the same seed differently.</returns>
    [JSExport]
    internal static string Open(double seed, int memberCount, string faults)
    {
        _recorder = new ExperimentRecorder(new LabExperiment((ulong)seed, memberCount, ParseFaults(faults)));
        var version = typeof(Program)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
        return version[..Math.Min(version.Length, MaxVersionStringLength)];
    }

    /// <summary>Cancels all scheduled faults, and injects a fault or repair now.</summary>
    [JSExport]
    internal static void Inject(string spec)
    {
        _recorder!.Experiment.ReplaceScheduledFaults([]);
        _recorder.Experiment.InjectFault(spec);
    }

    /// <summary>Replays the simulation from a restored memory snapshot up to a time.</summary>
    /// <param name="faults">All faults before that time.</param>
    [JSExport]
    internal static void ReplayTo(double timeMicroseconds, string faults)
    {
        _recorder!.Experiment.ReplaceScheduledFaults(ParseFaults(faults));
        _recorder.RunWithoutRecording(new Instant((long)timeMicroseconds));
    }

    /// <summary>Advances the simulation, and returns the recording as JSON.</summary>
    [JSExport]
    internal static string Run(double untilMicroseconds) =>
        _recorder!.RunUntilAndReturnJson(new Instant((long)untilMicroseconds));

    private static ManualFault[] ParseFaults(string faults) =>
        [.. faults.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseFault)];

    private static ManualFault ParseFault(string text)
    {
        var parts = text.Split(' ', 2, StringSplitOptions.TrimEntries);
        return
            parts.Length == 2
            && long.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var timeMicroseconds)
            ? new ManualFault(new Instant(timeMicroseconds), parts[1])
            : throw new FormatException(
                $"Invalid fault '{text}'. Use a time in microseconds and a fault, such as '12500000 kill-2'."
            );
    }
}
