using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Describes the etcd backend, and creates the <see cref="EtcdLogBackend"/> for a member's event loop.
/// </summary>
internal sealed class EtcdLogBackendFactory : ILogBackendFactory
{
    public const string BackendName = "etcd";

    public string Name => BackendName;

    public bool StoresLogLocally => false;

    public string? LeaderTransferRejection => "A cluster on etcd has no leader, so there is no leadership to transfer.";

    public string DescribeBarrierTimeout(TimeSpan timeout) =>
        $"etcd did not answer this member within {timeout.TotalMilliseconds} ms, so the member cannot serve "
        + "requests. Check that a quorum of the etcd servers is running.";

    /// <summary>
    /// Creates the fixed cluster configuration. All members are learners, because etcd orders the log and no member
    /// votes. A member knows only the ID of its own data directory, so its peers get placeholder directory IDs.
    /// </summary>
    public ClusterConfiguration? CreateStaticConfiguration(
        Guid clusterId,
        IEnumerable<MemberId> members,
        MemberId self,
        Guid directoryId
    )
    {
        var entries = members
            .OrderBy(member => member.Value)
            .Select(member => new MemberEntry(
                member,
                member == self ? directoryId : new Guid($"{member.Value:x32}"),
                IsVoter: false,
                ShouldBeVoter: false
            ));
        return new ClusterConfiguration(clusterId, [.. entries]) { LogBackendName = Name };
    }

    public ILogBackend Create(LogBackendSetup setup) => new EtcdLogBackend(setup);
}
