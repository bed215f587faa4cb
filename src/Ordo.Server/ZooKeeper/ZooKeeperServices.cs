using Ordo.Server.Access;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>The objects that all connections of a ZooKeeper port share.</summary>
/// <param name="Stopping">Canceled just before the member stops.</param>
internal sealed record ZooKeeperServices(
    MemberHost Host,
    OrdoMemberOptions Options,
    Authenticator Authenticator,
    RequestMemoryLimiter Memory,
    CancellationToken Stopping
) : IDisposable
{
    public WatchedTree Tree { get; } = new(maxBytes: Options.EffectiveMemoryBytes / 16);

    public AttachedSessions Sessions { get; } = new();

    public WriteLimiter Writes { get; } = new(Options);

    public TrafficCounter Traffic { get; } = new();

    public void Dispose() => Writes.Dispose();
}
