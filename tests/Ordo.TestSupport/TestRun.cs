namespace Ordo.TestSupport;

/// <summary>The settings of this test run, which come from environment variables.</summary>
public static class TestRun
{
    /// <summary>The tier to run: the value of <c>ORDO_TEST_TIER</c>, which <c>./test</c> sets.</summary>
    public static TestTier Tier =>
        Environment.GetEnvironmentVariable("ORDO_TEST_TIER") switch
        {
            null or "" or "default" => TestTier.Default,
            "integration" => TestTier.Integration,
            "all" => TestTier.All,
            var other => throw new InvalidOperationException(
                $"Invalid ORDO_TEST_TIER '{other}'. Use default, integration or all."
            ),
        };

    /// <summary>Whether the tests run in continuous integration, as the conventional variable <c>CI</c> says.</summary>
    public static bool IsCi => Environment.GetEnvironmentVariable("CI") is "true" or "1";

    /// <summary>
    /// Chooses how many rounds a long randomized test runs. The default tier runs fewer, to stay fast.
    /// </summary>
    public static int ChooseRoundCountByTier(int defaultTier, int higherTiers) =>
        Tier == TestTier.Default ? defaultTier : higherTiers;
}
