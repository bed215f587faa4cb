using System.Reflection;
using Xunit.v3;

namespace Ordo.TestSupport;

/// <summary>Adds the seed to the failure message of every test that used <see cref="TestSeed"/>.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class ReportSeedOnFailureAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        // xUnit reports an exception from here together with the exception that failed the test.
        if (TestContext.Current.TestState?.Result == TestResult.Failed && TestSeed.WasUsedByTest(test.UniqueID))
        {
            var option = TestRun.Tier == TestTier.Default ? "" : $" --{TestRun.Tier.ToString().ToLowerInvariant()}";
            Assert.Fail($"This test is randomized. To replay it, run: ORDO_TEST_SEED={TestSeed.Value} ./test{option}");
        }
    }
}
