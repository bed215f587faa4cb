using System.Diagnostics;
using System.Reflection;
using System.Text.Json;

namespace Ordo.MutationTester;

/// <summary>Activates one mutant after another, and runs the tests that reach it until one fails.</summary>
internal sealed class MutationWorker
{
    private const int NoMutant = -1;
    private const int TimeoutFactor = 3;

    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(3);

    private readonly MutationJob _job;
    private readonly Dictionary<string, TestMethod> _tests;

    /// <summary>The class that Stryker adds to the assembly. Every mutated expression asks it what to do.</summary>
    private readonly Type _control;

    private TestCoverage? _lastKiller;

    public MutationWorker(MutationJob job)
    {
        var target = MutationTarget.All.Single(target => target.Name == job.TargetName);
        _job = job;
        _control = Assembly.Load(target.Project).GetExportedTypes().Single(type => type.Name == "MutantControl");
        _tests = TestMethod
            .FindAll(Assembly.Load(target.TestProject))
            .Where(test => target.SelectsTest(test.Name, job.TestNames))
            .ToDictionary(test => test.Name);
        foreach (var name in job.TestNames.Length > 0 ? job.TestNames : target.Tests)
        {
            if (!_tests.Keys.Any(test => test.Contains(name, StringComparison.Ordinal)))
            {
                throw new InvalidOperationException($"No test of {target.TestProject} has '{name}' in its name.");
            }
        }
    }

    /// <summary>Returns when the job is done, or when a mutant has made this process unusable.</summary>
    public void Run()
    {
        if (!File.Exists(_job.CoveragePath))
        {
            File.WriteAllText(_job.CoveragePath, JsonSerializer.Serialize(MeasureCoverage()));
            return;
        }

        var coverage = JsonSerializer.Deserialize<List<TestCoverage>>(File.ReadAllText(_job.CoveragePath))!;
        foreach (var (index, id) in _job.MutantIds.Skip(_job.ReadProgress().Count).Index())
        {
            var status = Test(id, coverage.FindAll(test => test.MutantIds.Contains(id)));

            // A test that also fails without the mutant shows damaged static state. An earlier mutant may be the cause.
            var isDamaged = status == MutantStatus.Killed && RunTest(_lastKiller!, NoMutant) != MutantStatus.Survived;
            if (!isDamaged || index == 0)
            {
                _job.Report(status);
            }

            if (isDamaged || status == MutantStatus.Timeout)
            {
                return;
            }
        }
    }

    private List<TestCoverage> MeasureCoverage()
    {
        _control.GetField("CaptureCoverage")!.SetValue(obj: null, true);
        List<TestCoverage> coverage = [];
        foreach (var test in _tests.Values)
        {
            var stopwatch = Stopwatch.StartNew();
            Task.Run(test.RunAsync).Wait();
            var reached = (IList<int>[])_control.GetMethod("GetCoverageData")!.Invoke(obj: null, [])!;
            coverage.Add(new TestCoverage(test.Name, stopwatch.Elapsed, [.. reached[0].Intersect(_job.MutantIds)]));
        }

        return coverage;
    }

    private MutantStatus Test(int id, List<TestCoverage> tests)
    {
        // Neighboring mutants are often killed by the same test.
        foreach (var test in tests.OrderBy(test => test != _lastKiller).ThenBy(test => test.Duration))
        {
            if (RunTest(test, id) is not MutantStatus.Survived and var status)
            {
                _lastKiller = test;
                return status;
            }
        }

        return tests.Count == 0 ? MutantStatus.NotReached : MutantStatus.Survived;
    }

    private MutantStatus RunTest(TestCoverage test, int mutantId)
    {
        _control.GetField("ActiveMutant")!.SetValue(obj: null, mutantId);
        var run = Task.Run(_tests[test.Name].RunAsync);
        if (Task.WaitAny([run], MinTimeout + (TimeoutFactor * test.Duration)) < 0)
        {
            return MutantStatus.Timeout;
        }

        return run.IsCompletedSuccessfully ? MutantStatus.Survived : MutantStatus.Killed;
    }

    /// <summary>How long a test takes without a mutant, and which mutants it reaches.</summary>
    private sealed record TestCoverage(string Name, TimeSpan Duration, HashSet<int> MutantIds);
}
