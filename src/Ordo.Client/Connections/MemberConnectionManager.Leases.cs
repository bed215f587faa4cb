using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

// Shares what the client knows about its cluster with the LeaseConnector, which opens its own connections.
internal sealed partial class MemberConnectionManager
{
    /// <summary>Returns the configured and the discovered addresses, starting with the one that is in use.</summary>
    public List<Uri> GetKnownAddresses()
    {
        lock (_lock)
        {
            return [.. _memberSelector.Addresses.OrderByDescending(address => address == _currentConnection?.Address)];
        }
    }

    /// <summary>Adds the members in a cluster status. Returns false if the status describes another cluster.</summary>
    public bool TryLearnMembers(Uri source, Cluster description)
    {
        if (!Guid.TryParse(description.Id, out var clusterId) || clusterId != _expectedClusterId)
        {
            return false;
        }

        LearnMembers(source, description);
        return true;
    }
}
