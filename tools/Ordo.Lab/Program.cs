using System.Globalization;
using System.Reflection;
using System.Runtime.InteropServices.JavaScript;
using System.Runtime.Versioning;
using Ordo.Primitives;
using Ordo.Simulation;

[assembly: SupportedOSPlatform("browser")]

namespace Ordo.Lab;

/// <summary>
/// The methods that the lab's web page calls from JavaScript. All times are in simulated microseconds.
/// <see cref="ExperimentRecorder"/> produces the JSON that the page displays.
/// </summary>
internal static partial class Program
{
    // The build version ends with a Git commit hash. This limit keeps only the start of the hash.
    private const int MaxVersionStringLength = 20;

    private static ExperimentRecorder? _recorder;

    private static void Main()
    {
        // There is nothing to do at startup, because the web page drives the simulation by calling the exported
        // methods.
    }

    /// <summary>Starts a new simulation.</summary>
    /// <param name="faults">
    /// The faults to schedule. For example, <c>12500000 kill-2, 14000000 start-2</c> kills member 2 at 12.5 seconds and
    /// restarts it at 14 seconds.
    /// </param>
    /// <returns>
    /// The build version. The web page puts it in links to a run, because another build may simulate the same seed
    /// differently.
    /// </returns>
    [JSExport]
    internal static string Open(double seed, int memberCount, string faults)
    {
        _recorder = new ExperimentRecorder(new LabExperiment((ulong)seed, memberCount, ParseFaults(faults)));
        var version = typeof(Program)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
        return version[..Math.Min(version.Length, MaxVersionStringLength)];
    }

    /// <summary>
    /// Cancels all scheduled faults, and immediately performs one action, such as <c>kill-2</c> or <c>start-2</c>.
    /// </summary>
    [JSExport]
    internal static void Inject(string spec)
    {
        _recorder!.Experiment.ReplaceScheduledFaults([]);
        _recorder.Experiment.InjectFault(spec);
    }

    /// <summary>
    /// Advances the simulation to <paramref name="timeMicroseconds"/> without recording. The web page uses this method
    /// to rewind. The page first restores an earlier copy of the WebAssembly memory, and then calls this method to
    /// reach the exact time.
    /// </summary>
    /// <param name="faults">
    /// The faults that occur before <paramref name="timeMicroseconds"/>, in the format that <see cref="Open"/> accepts.
    /// </param>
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
