using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>The links between the members, one for each direction.</summary>
internal sealed class SimulatedNetwork
{
    private readonly Dictionary<(MemberId From, MemberId To), NetworkLink> _links = [];

    public SimulatedNetwork(SimulationWorld world, IReadOnlyList<MemberId> members)
    {
        CurrentProfile = world.Profile.NetworkProfile;
        foreach (var from in members)
        {
            foreach (var to in members.Where(to => to != from))
            {
                _links[(from, to)] = new NetworkLink(world, this, from, to);
            }
        }
    }

    /// <summary>How the network behaves now.</summary>
    public NetworkProfile CurrentProfile { get; set; }

    /// <summary>Gets the link that carries messages from one member to another.</summary>
    public NetworkLink this[MemberId from, MemberId to] => _links[(from, to)];

    /// <summary>All links that start at a member.</summary>
    public IEnumerable<NetworkLink> GetLinksFrom(MemberId member) =>
        _links.Values.Where(link => link.SourceMemberId == member);

    /// <summary>All links that end at a member.</summary>
    public IEnumerable<NetworkLink> GetLinksTo(MemberId member) =>
        _links.Values.Where(link => link.TargetMemberId == member);

    /// <summary>
    /// Connects a newly started process to its peers, and resets the connections that the peers still have to the
    /// member's previous process.
    /// </summary>
    public void OnProcessStarted(MemberProcess process)
    {
        DialPeers(process);
        foreach (var link in GetLinksTo(process.MemberId))
        {
            link.ResetConnection();
        }
    }

    public void DialPeers(MemberProcess process)
    {
        foreach (var link in GetLinksFrom(process.MemberId))
        {
            link.Dial(process);
        }
    }

    /// <summary>Closes a member's connections to peers that are not in its new cluster configuration.</summary>
    public void OnConfigurationChanged(MemberProcess process, ClusterConfiguration configuration)
    {
        foreach (
            var link in _links.Values.Where(link =>
                link.SourceMemberId == process.MemberId || link.TargetMemberId == process.MemberId
            )
        )
        {
            link.ResetConnectionUnlessAllowed(
                (dialer, acceptor) =>
                    configuration.Members.Any(entry =>
                        entry.Id == (dialer == process ? acceptor : dialer).MemberIdWithGeneration
                    )
            );
        }
    }

    /// <summary>
    /// Handles the exit of a process. The operating system closes the connections of a killed process, but not after a
    /// power loss.
    /// </summary>
    public void OnProcessEnded(MemberProcess process, bool closesConnections)
    {
        foreach (
            var link in _links.Values.Where(link =>
                link.SourceMemberId == process.MemberId || link.TargetMemberId == process.MemberId
            )
        )
        {
            link.OnProcessEnded(process, closesConnections);
        }
    }

    /// <summary>Whether messages get through in both directions.</summary>
    public bool CanCommunicate(MemberId a, MemberId b) => !this[a, b].IsCut && !this[b, a].IsCut;

    /// <summary>Heals all links and delivers the buffered messages.</summary>
    public void HealAllLinks()
    {
        foreach (var link in _links.Values)
        {
            link.Heal();
        }
    }
}
