using System.Reflection;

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
    /// The directory of the <see cref="TestSlots"/>. A test that starts a test program must give it another directory
    /// in <c>ORDO_TEST_SLOTS</c>, or that program would wait for the test.
    /// </summary>
    internal static string SlotDirectory =>
        Environment.GetEnvironmentVariable("ORDO_TEST_SLOTS") ?? Repository.GetFullPath("artifacts/test-slots");

    /// <summary>The only part to run, which <c>ORDO_TEST_PART</c> names, or null for the whole tier.</summary>
    private static TestPart? Part =>
        Environment.GetEnvironmentVariable("ORDO_TEST_PART") is { Length: > 0 } name
            ? Enum.Parse<TestPart>(name.Replace("-", "", StringComparison.Ordinal), ignoreCase: true)
            : null;

    /// <summary>The kind of the running test. Null outside of any test class.</summary>
    public static TestKind? CurrentKind => TestClassification.Current?.Kind;

    /// <summary>Chooses the size of a test, such as its number of rounds. Only <c>--all</c> is exhaustive.</summary>
    public static int ChooseCount(int usual, int exhaustive) => Tier == TestTier.All ? exhaustive : usual;

    /// <summary>Returns whether CI runs a test in a class, which may have inherited that test.</summary>
    public static bool RunsInCi(Type testClass, MethodInfo test) =>
        !testClass.IsAbstract
        && test.GetCustomAttribute<FactAttribute>() is { Skip: null, Explicit: false }
        && TestClassification.Of(testClass, test).Tier <= TestTier.Integration;

    internal static bool Includes(TestClassification test) => test.Tier <= Tier && (Part is null || test.Part == Part);
}
