using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Describes the etcd backend, and creates its pure part.</summary>
/// <param name="clusterName">The name from which the cluster ID is derived. It may be empty.</param>
internal sealed class EtcdLogBackendFactory(string clusterName) : ILogBackendFactory
{
    public const string BackendName = "etcd";

    public string Name => BackendName;

    public bool StoresLogLocally => false;

    public string? LeaderTransferRejection => "A cluster on etcd has no leader, so there is no leadership to transfer.";

    public string DescribeBarrierTimeout(TimeSpan timeout) =>
        $"etcd did not answer this member within {timeout.TotalMilliseconds} ms, so it cannot serve requests. "
        + "Check that a quorum of the etcd servers is running.";

    /// <summary>
    /// All members are learners, because they only follow the log. Each knows only its own directory ID.
    /// </summary>
    public ClusterConfiguration? CreateStaticConfiguration(
        IEnumerable<MemberId> members,
        MemberId self,
        Guid directoryId
    )
    {
        var entries = members
            .OrderBy(member => member.Value)
            .Select(member => new MemberEntry(
                member,
                member == self ? directoryId : BootstrapMachine.CreateNameBasedId($"{clusterName}/{member}"),
                IsVoter: false,
                ShouldBeVoter: false
            ));
        return new ClusterConfiguration(BootstrapMachine.CreateNameBasedId(clusterName), [.. entries])
        {
            LogBackendName = Name,
        };
    }

    public ILogBackend Create(LogBackendSetup setup) => new EtcdLogBackend(setup);
}
