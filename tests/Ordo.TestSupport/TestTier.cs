namespace Ordo.TestSupport;

/// <summary>A set of tests. Each tier includes the tiers before it.</summary>
public enum TestTier
{
    /// <summary><c>./test</c>: fast tests that need only the .NET SDK and run as an ordinary user.</summary>
    Default,

    /// <summary>
    /// <c>./test --integration</c>: tests that use real processes, clients in other languages, etcd or browsers, and
    /// tests that run the commands in the documentation.
    /// </summary>
    Integration,

    /// <summary>
    /// <c>./test --all</c>: tests that build other versions or packages, boot machines, or use fresh seeds.
    /// </summary>
    All,
}
