using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>
/// Extends xUnit's test discovery in two ways. It leaves out the tests above <see cref="TestRun.Tier"/>, and it gives
/// every test a timeout, so that the test report names any test that hangs.
/// </summary>
public sealed class TieredTestFramework : XunitTestFramework
{
    /// <summary>
    /// The timeout, in milliseconds, for the few tests that keep every core busy for ten minutes or more. They take
    /// several times as long when they run at the same time.
    /// </summary>
    public const int LongTimeoutMs = 2 * 60 * 60 * 1000;

    /// <summary>Passes the heap limit from <c>tests/Directory.Build.props</c> on to child processes.</summary>
    public TieredTestFramework() =>
        Environment.SetEnvironmentVariable(
            "DOTNET_GCHeapHardLimit",
            $"{GC.GetGCMemoryInfo().TotalAvailableMemoryBytes:X}"
        );

    /// <summary>
    /// The timeout of each test that sets none. It is more than twice the time that the slowest such test of the
    /// current tier takes on a busy machine.
    /// </summary>
    private static TimeSpan DefaultTimeout => TimeSpan.FromMinutes(TestRun.Tier == TestTier.All ? 30 : 10);

    protected override ITestFrameworkDiscoverer CreateDiscoverer(Assembly assembly) =>
        new Discoverer(new XunitTestAssembly(assembly, null, assembly.GetName().Version));

    private sealed class Discoverer(IXunitTestAssembly assembly) : XunitTestFrameworkDiscoverer(assembly)
    {
        protected override ValueTask<bool> FindTestsForMethod(
            IXunitTestMethod testMethod,
            ITestFrameworkDiscoveryOptions discoveryOptions,
            Func<ITestCase, ValueTask<bool>> discoveryCallback
        )
        {
            if (TierAttribute.GetTier(testMethod.TestClass.Class, testMethod.Method) > TestRun.Tier)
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
