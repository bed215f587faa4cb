namespace Ordo.TestSupport;

/// <summary>A part of <see cref="TestTier.All"/>. For example, <c>./test --part crash-points</c> runs one.</summary>
public enum TestPart
{
    /// <summary>The tests of the lower tiers with a fresh seed and more rounds, and long simulations.</summary>
    Seeds,

    /// <summary>The scenarios with real processes for which the integration tier has no time.</summary>
    Variants,

    /// <summary>Other projects' programs and test suites.</summary>
    ThirdParty,

    /// <summary>Kills of a real process at its flushes and renames.</summary>
    CrashPoints,

    /// <summary>Runs of the fault injector, and the long crash test of the EF Core package.</summary>
    Faults,

    /// <summary>Runs of the fuzzer.</summary>
    Fuzzing,

    /// <summary>The deliberate bugs that the simulator and the demos must catch.</summary>
    InjectedBugs,

    /// <summary>The simulator in the browser.</summary>
    Lab,

    /// <summary>Short runs of the benchmark programs, which show that they work.</summary>
    Benchmarks,

    /// <summary>Several hosts under systemd, and upgrades from an earlier build.</summary>
    Deployment,

    /// <summary>The release archives, the NuGet packages and native builds.</summary>
    Release,
}
