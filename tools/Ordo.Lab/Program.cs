using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using Ordo.Primitives;
using Ordo.Simulation;

[assembly: SupportedOSPlatform("browser")]

namespace Ordo.Lab;

/// <summary>
/// What the page calls. Times are microseconds of the world; everything else comes back as JSON
/// (<see cref="ExperimentRecorder"/>).
/// </summary>
internal static partial class Program
{
    private const int MaxVersionStringLength = 20; // Some of the commit behind it is enough.

    private static ExperimentRecorder? _recorder;

    private static void Main()
    {
        // The page calls; nothing runs by itself.
    }

    /// <summary>Begins a world anew.</summary>
    /// <param name="faults">Those to come, such as <c>12500000 kill-2, 14000000 start-2</c>.</param>
    /// <returns>The version of the machine: addresses name it, since another one may go another way.</returns>
    [JSExport]
    internal static string Open(double seed, int memberCount, string faults)
    {
        _recorder = new ExperimentRecorder(new LabExperiment((ulong)seed, memberCount, ParseFaults(faults)));
        var version = typeof(Program)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
        return version[..Math.Min(version.Length, MaxVersionStringLength)];
    }

    /// <summary>Injects a fault now, or ends one, in place of all that were still to come.</summary>
    [JSExport]
    internal static void Inject(string spec)
    {
        _recorder!.Experiment.ReplaceScheduledFaults([]);
        _recorder.Experiment.InjectFault(spec);
    }

    /// <summary>Goes to an instant that was seen before, from one before it.</summary>
    /// <param name="faults">All up to there.</param>
    [JSExport]
    internal static void ReplayTo(double timeMicroseconds, string faults)
    {
        _recorder!.Experiment.ReplaceScheduledFaults(ParseFaults(faults));
        _recorder.RunWithoutRecording(new Instant((long)timeMicroseconds));
    }

    /// <summary>Lets the world go on, and gives what was to be seen.</summary>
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
                $"'{text}' is no fault: write the microsecond and what is done, as in 12500000 kill-2."
            );
    }
}
