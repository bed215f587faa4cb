namespace Ordo.TestSupport;

/// <summary>A set of tests. Each tier includes the tiers before it.</summary>
public enum TestTier
{
    /// <summary><c>./test</c>: fast tests that need only the .NET SDK and run as an ordinary user.</summary>
    Default,

    /// <summary>
    /// <c>./test --integration</c>: what CI runs. It adds slower tests, and scenarios with real processes for the main
    /// features, for both log backends, and for the console in a browser.
    /// </summary>
    Integration,

    /// <summary>
    /// <c>./test --all</c>: long and exhaustive tests. Each belongs to a <see cref="TestPart"/>.
    /// </summary>
    All,
}
