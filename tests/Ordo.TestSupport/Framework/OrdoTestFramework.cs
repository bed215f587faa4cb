using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>
/// Extends xUnit in three ways. It leaves out the tests that <see cref="TestRun"/> has not selected. It keeps each
/// <see cref="TestKind"/> apart from the others. It also gives every test a timeout, so that the test report names any
/// test that hangs.
/// </summary>
public sealed class OrdoTestFramework : XunitTestFramework
{
    /// <summary>
    /// The timeout, in milliseconds, for the few tests that keep every core busy for ten minutes or more. They take
    /// several times as long when they run at the same time.
    /// </summary>
    public const int LongTimeoutMs = 2 * 60 * 60 * 1000;

    static OrdoTestFramework() => TestKitHost.Current = new XunitTestKitHost();

    /// <summary>Passes the heap limit from <c>tests/Directory.Build.props</c> on to child processes.</summary>
    public OrdoTestFramework() =>
        Environment.SetEnvironmentVariable(
            "DOTNET_GCHeapHardLimit",
            $"{GC.GetGCMemoryInfo().TotalAvailableMemoryBytes:X}"
        );

    /// <summary>The time after which a test counts as hung, unless it sets its own timeout.</summary>
    private static TimeSpan DefaultTimeout => TimeSpan.FromMinutes(TestRun.Tier == TestTier.All ? 30 : 10);

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(CreateTestAssembly(assembly));

    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) =>
        new Executor(CreateTestAssembly(assembly));

    private static XunitTestAssembly CreateTestAssembly(Assembly assembly) =>
        new(assembly, null, assembly.GetName().Version);

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override async ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken
        )
        {
            // Starting processes keeps a core busy. One extra test fills the gaps in which the others wait.
            var slots = new TestSlots(TestRun.SlotDirectory, count: Environment.ProcessorCount + 1);
            var runner = new IsolatingAssemblyRunner(slots);
            await runner.Run(TestAssembly, testCases, executionMessageSink, executionOptions, cancellationToken);
        }
    }

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod,
            ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback
        )
        {
            if (!TestRun.Includes(TestClassification.Of(testMethod)))
            {
                return ValueTask.FromResult(true); // True means that discovery continues with the next method.
            }

            foreach (var fact in testMethod.FactAttributes.OfType<FactAttribute>().Where(fact => fact.Timeout == 0))
            {
                fact.Timeout = (int)DefaultTimeout.TotalMilliseconds;
            }

            return base.FindTestsForMethod(testMethod, discoveryOptions, discoveryCallback);
        }
    }
}
