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
/// (<see cref="Recorder"/>).
/// </summary>
internal static partial class Program
{
    private const int ShownVersion = 20; // Some of the commit behind it is enough.

    private static Recorder? _recorder;

    private static void Main()
    {
        // The page calls; nothing runs by itself.
    }

    /// <summary>Begins a world anew.</summary>
    /// <param name="faults">Those to come, such as <c>12500000 kill-2, 14000000 start-2</c>.</param>
    /// <returns>The version of the machine: addresses name it, since another one may go another way.</returns>
    [JSExport]
    internal static string Open(double seed, int members, string faults)
    {
        _recorder = new Recorder(new Experiment((ulong)seed, members, Read(faults)));
        var version = typeof(Program)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()!
            .InformationalVersion;
        return version[..Math.Min(version.Length, ShownVersion)];
    }

    /// <summary>Injects a fault now, or ends one, in place of all that were still to come.</summary>
    [JSExport]
    internal static void Inject(string what)
    {
        _recorder!.Experiment.Expect([]);
        _recorder.Experiment.Inject(what);
    }

    /// <summary>Goes to an instant that was seen before, from one before it.</summary>
    /// <param name="faults">All up to there.</param>
    [JSExport]
    internal static void Return(double at, string faults)
    {
        _recorder!.Experiment.Expect(Read(faults));
        _recorder.Return(new Instant((long)at));
    }

    /// <summary>Lets the world go on, and gives what was to be seen.</summary>
    [JSExport]
    internal static string Run(double until) => _recorder!.RunUntil(new Instant((long)until));

    private static ManualFault[] Read(string faults) =>
        [.. faults.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ReadOne)];

    private static ManualFault ReadOne(string text)
    {
        var words = text.Split(' ', 2, StringSplitOptions.TrimEntries);
        return words.Length == 2 && long.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var at)
            ? new ManualFault(new Instant(at), words[1])
            : throw new FormatException(
                $"'{text}' is no fault: write the microsecond and what is done, as in 12500000 kill-2."
            );
    }
}
