using System.Diagnostics;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Runs a scenario once to discover its crash points, and then once for each point.</summary>
internal static class CrashPointExplorer
{
    /// <summary>Part of every call in RocksDB's directory, which a member discards when it starts.</summary>
    public const string LiveDatabase = "/history/";

    /// <summary>Tests all crash points, and lists them in <c>artifacts/crash-points-NAME.txt</c>.</summary>
    /// <remarks>The integration tier has time for only one point, which is the first required call.</remarks>
    /// <param name="name">The name of the scenario.</param>
    /// <param name="requiredCall">
    /// Part of a call that is typical of the scenario. The test fails unless a process was killed at such a call.
    /// </param>
    /// <param name="scenario">Prepares the data, lets a process crash, and checks the recovery.</param>
    public static async Task ExploreAsync(string name, string requiredCall, Func<CrashRun, Task> scenario)
    {
        using var folder = new TemporaryFolder();
        var launcher = await CompileLauncherAsync(folder);
        var stopwatch = Stopwatch.StartNew();
        var discovered = (await RunAsync(CrashPoint.None)).ReachedPoints;
        var firstRequired = discovered.FirstOrDefault(point =>
            point.Call.Contains(requiredCall, StringComparison.Ordinal)
        );
        List<CrashPoint> hits = [];
        List<string> report = [];
        foreach (var (index, point) in discovered.Index())
        {
            var isInTier = TestRun.Tier == TestTier.All || point == firstRequired;
            if (
                !isInTier
                || IsInMiddleOfPreallocation(discovered, index)
                || IsRedundant(discovered, point, requiredCall)
            )
            {
                report.Add($"skipped  {point}");
            }
            else if ((await RunAsync(point)).HasCrashed)
            {
                hits.Add(point);
                report.Add($"killed   {point}");
            }
            else
            {
                // The number of calls depends on timing. For example, one flush can cover several log entries.
                report.Add($"missed   {point}");
            }
        }

        report.Add($"{name}: killed at {hits.Count} of {discovered.Count} in {stopwatch.Elapsed.TotalSeconds:F0} s");
        MeasurementLog.Write($"crash-points-{name}.txt", report);
        Assert.Contains(hits, point => point.Call.Contains(requiredCall, StringComparison.Ordinal));

        async Task<CrashRun> RunAsync(CrashPoint point)
        {
            var run = new CrashRun(launcher, folder["calls.log"], point);
            try
            {
                await scenario(run);
                return run;
            }
            catch (Exception failure)
            {
                var calls = string.Join('\n', run.ReachedPoints);
                throw new InvalidOperationException(
                    $"'{name}' failed with a crash at {point}. Calls:\n{calls}",
                    failure
                );
            }
        }
    }

    private static async Task<string> CompileLauncherAsync(TemporaryFolder folder)
    {
        Prerequisite.RequirePrograms("gcc");
        var isSupported = OperatingSystem.IsLinux() && Environment.OSVersion.Version >= new Version(5, 19);
        Prerequisite.Require(isSupported, "Linux 5.19 or later");
        var source = Repository.GetFullPath("tests/Ordo.EndToEnd.Tests/CrashPoints/crash_at.c");
        (await TestChildProcess.RunAsync(folder.Path, "gcc", [source, "-o", "crash_at"])).AssertSuccess();
        return folder["crash_at"];
    }

    /// <summary>
    /// RocksDB makes dozens of calls, which only the scenario that requires them tests. The others test just one. Of
    /// the calls that repeat for each file of the history, only the first and the last are tested.
    /// </summary>
    private static bool IsRedundant(IReadOnlyList<CrashPoint> points, CrashPoint point, string requiredCall)
    {
        if (Mentions(point, LiveDatabase) && !Mentions(point, "/snapshot/") && requiredCall != LiveDatabase)
        {
            return point != points.First(other => Mentions(other, LiveDatabase) && !Mentions(other, "/snapshot/"));
        }

        var repeats = Mentions(point, LiveDatabase) || (Mentions(point, "/snapshot/#") && !Mentions(point, "state"));
        return repeats && point.Occurrence > 1 && point != points.Last(other => other.Call == point.Call);

        static bool Mentions(CrashPoint candidate, string text) =>
            candidate.Call.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>
    /// A spare log segment is flushed after each MiB of zeros. Only the first flush of such a series and the last two
    /// are tested. They leave a short file, a full file, and a file with a header. The others also leave a short file.
    /// </summary>
    private static bool IsInMiddleOfPreallocation(IReadOnlyList<CrashPoint> points, int index)
    {
        var previous = points.Take(index).Where(IsOnSpare).TakeLast(1);
        var following = points.Skip(index + 1).Where(IsOnSpare).Take(2);
        return IsOnSpare(points[index]) && IsFlush(points[index]) && previous.Concat(following).Count(IsFlush) == 3;

        static bool IsOnSpare(CrashPoint point) => point.Call.Contains("spare", StringComparison.Ordinal);

        static bool IsFlush(CrashPoint point) => point.Call.StartsWith("fdatasync ", StringComparison.Ordinal);
    }
}
