namespace Ordo.FaultInjector;

internal enum Backend
{
    Raft,
    Etcd,
}

/// <summary>The options of one run. <c>Program.cs</c> describes them.</summary>
internal sealed record RunOptions(
    int Seed,
    int Seconds,
    bool IsSoak,
    Backend Backend,
    int MemberCount,
    IReadOnlyList<string> Only,
    string Executable,
    string? UpgradeFrom,
    string OutputDirectory
);
